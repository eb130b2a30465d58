#pragma once

#include "daemon/cli/framework/access/command_context.hpp"

#include <string>
#include <vector>

/// The users and roles of sites at their centre. A site NAME is the user NAME with the role link:NAME.
namespace quorumd::cli {

struct site_terms {
  std::string name;
  std::vector<std::string> reads;
  std::vector<std::string> writes;
};

/// Gives the site exactly these rights. It can be repeated. It refuses terms under which a key would have two homes,
/// before it changes anything. Returns the exit code, after it has printed an error.
[[nodiscard]] coro::task<int> admit_site(command_context* s, site_terms terms);
/// Deletes the site's user, role and report. Likewise.
[[nodiscard]] coro::task<int> shut_out_site(command_context* s, std::string name);
[[nodiscard]] coro::task<boost::system::result<bool, client::call_error>> needs_users(command_context* s);
/// Whether the prefix has keys, and whether it has a mark.
[[nodiscard]] coro::task<boost::system::result<std::pair<bool, bool>, client::call_error>>
look_at_prefix(command_context* s, std::string prefix);
/// The prefixes of this cluster that the roles of sites may read. It leaves out the roles that it cannot get.
[[nodiscard]] coro::task<std::vector<std::string>> prefixes_read_by_sites(command_context* s);
/// Gives the right to read link::acceptance_keys to the sites that an earlier version has admitted.
[[nodiscard]] coro::task<int> show_acceptances_to_sites(command_context* s);

} // namespace quorumd::cli
