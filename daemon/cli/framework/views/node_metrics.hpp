#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/client/client.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::cli {

/// The state and metrics of a member at one moment.
struct node_sight {
  client::status_row row;
  std::optional<client::metrics_reply> metrics;
  std::string error; ///< why there are no metrics
};

/// The answer of one member to a request that went to all.
struct member_answer {
  std::string name;
  client::call_result answer;
  client::status_row row{}; ///< for a further question
};

/// Asks every member. Uses the session's connection for the member at its other end. An admin socket also passes the
/// questions on to the others. Otherwise each of those gets a connection, which stays. Belongs to the session's loop.
/// Call stop() before destroying it.
class fleet {
 public:
  using question = decltype(client::member_question::what);

  /// `only` names the member to ask; empty: all.
  fleet(command_context& s, std::string only);
  ~fleet();

  /// Fails only if no node knows the members, or none has the name `only`.
  [[nodiscard]] coro::task<boost::system::result<std::vector<node_sight>, client::call_error>> look();
  /// Sends the same request to every member. The data behind the views of `q` must live until the end.
  [[nodiscard]] coro::task<boost::system::result<std::vector<member_answer>, client::call_error>> ask_each(question q);
  coro::task<void> ask_one(const client::status_row* row, question q, member_answer* into);
  [[nodiscard]] coro::task<void> stop();

 private:
  static void keep_reachable(std::vector<client::status_row>& rows);
  coro::task<void> ask(node_sight* n);
  [[nodiscard]] client::client* client_of(const client::status_row& row);

  command_context& session_;
  const std::string only_;
  std::map<std::string, std::unique_ptr<client::client>> clients_; ///< the address is the key
};

/// The histogram with this name, without the values before `earlier` if that is set. Empty if there is none.
[[nodiscard]] metrics::histogram measured(const client::metrics_reply& now, const client::metrics_reply* earlier,
                                          std::string_view name, std::string_view of = {});
/// The reading with this name; 0 if there is none.
[[nodiscard]] std::uint64_t reading_of(const client::metrics_reply& now, std::string_view name,
                                       std::string_view of = {});
/// The metrics in an earlier sight of the same run of this node, or null.
[[nodiscard]] const client::metrics_reply* same_node(const std::vector<node_sight>& earlier, const node_sight& n);

} // namespace quorumd::cli
