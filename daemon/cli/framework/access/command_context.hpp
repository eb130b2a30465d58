#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/client/client.hpp"
#include "daemon/client/client_session.hpp"
#include "daemon/client/context.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "wire/tls/context.hpp"

#include <chrono>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::cli {

struct command_context : client::context {
  bool json = false;
};

using client::body_of;
using client::failure_of;
using client::reply_of;
using client::unexpected_answer;

inline constexpr std::chrono::milliseconds default_timeout{5000};

/// The endpoints, the user and the certificates that options and variables name.
struct way_to_cluster {
  client::client_options options;
  std::shared_ptr<const tls::live_context> tls; ///< null: plain
};
using variable_reader = std::function<const char*(const char*)>;
/// --keyspace, or else its variable. Empty for `default`.
[[nodiscard]] result<std::string> selected_keyspace(const invocation& in,
                                                    const variable_reader& variable = std::getenv);
/// `protocol` is for ALPN.
[[nodiscard]] result<way_to_cluster> find_way(const invocation& in, const char* protocol,
                                              const variable_reader& variable = std::getenv);

/// Starts the loop, and stops it after the coroutine that `body` returns.
[[nodiscard]] int run_on_loop(coro::loop& loop, const std::function<coro::task<int>()>& body);

/// Runs the coroutine that `body` returns on a new loop, with a client for the endpoints on the command line. Returns
/// the coroutine's exit code. `patient` is client::client_options::patient. `body` itself must not be a coroutine.
[[nodiscard]] int run_client(const invocation& in, const std::function<coro::task<int>(command_context&)>& body,
                             bool patient = false);

/// Whether to repeat a command whose outcome is unknown. The command then gets a session of its own, so that it takes
/// effect once.
enum class again : std::uint8_t { no, yes };
[[nodiscard]] option_spec retry_option();
[[nodiscard]] again retry_of(const invocation& in);
/// Sends the command and returns its answer, within the command line's timeout. The bytes that the command refers to
/// must live until then.
[[nodiscard]] coro::task<client::call_result> send(command_context* s, kv::command c, again a);

/// How long the cluster keeps an idle session.
inline constexpr std::chrono::milliseconds session_idle_max = std::chrono::hours(1);
/// Time limit for closing a session.
inline constexpr std::chrono::milliseconds session_close_max{500};

/// Prints why a call failed and returns the exit code.
[[nodiscard]] int complain(const client::call_error& e);

/// Asks for the status of every member.
[[nodiscard]] coro::task<boost::system::result<std::vector<client::status_row>, client::call_error>>
ask_members(command_context* s);

} // namespace quorumd::cli
