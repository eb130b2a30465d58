#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/grammar/args.hpp"

#include <functional>
#include <string>
#include <vector>

/// The common parts of `user`, `role` and `auth`.
namespace quorumd::cli {

/// Prints how a change of users or roles ended, and returns the exit code.
int report_change(const command_context& s, const client::call_result& answer, const std::string& said);

/// Sends the change and prints `said`, or the revision as JSON.
[[nodiscard]] coro::task<int> change_accounts(command_context* s, kv::auth_command c, std::string said);
/// Sends the question and prints the answer as `show` formats it. The texts in the question must live until then.
using shown_answer = std::function<std::string(const kv::auth_answer&, bool json)>;
[[nodiscard]] coro::task<int> ask_accounts(command_context* s, kv::auth_question q, shown_answer show);
/// A line for each name, or an array.
[[nodiscard]] std::string names_text(const kv::auth_answer& a, bool json);

/// An action and the names of its arguments, as the help shows them.
struct account_action {
  std::string_view name;
  std::string_view also; ///< etcdctl's word
  std::vector<std::string_view> arguments;
};
/// The action of the command line, whose arguments are as many as it wants.
[[nodiscard]] result<const account_action*> find_action(const invocation& in, const std::vector<account_action>& all);

} // namespace quorumd::cli
