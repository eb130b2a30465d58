#include "daemon/cli/accounts/account_calls.hpp"

#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::cli {

int report_change(const command_context& s, const client::call_result& answer, const std::string& said) {
  const auto* done = body_of<kv::reply>(answer);
  if (done == nullptr) return complain(failure_of(s, answer));
  if (!s.json) return print(said + "\n");
  return print(json_writer().begin_object().number("revision", done->revision.value()).end_object().line());
}

coro::task<int> change_accounts(command_context* s, kv::auth_command c, std::string said) {
  const client::call_result answer = co_await send(s, kv::command(std::move(c)), again::no);
  co_return report_change(*s, answer, said);
}

coro::task<int> ask_accounts(command_context* s, kv::auth_question q, shown_answer show) {
  client::client_body body = kv::command(q);
  const client::call_result answer = co_await s->call(std::move(body), client::client::repeat::idempotent);
  const auto* found = reply_of<kv::auth_answer>(answer);
  if (found == nullptr) co_return complain(failure_of(*s, answer));
  co_return print(show(*found, s->json));
}

std::string names_text(const kv::auth_answer& a, bool json) {
  std::string out;
  if (json) {
    json_writer w(out);
    w.begin_array();
    for (const std::string_view name : a.names) w.text(name);
    w.end_array();
    return out + "\n";
  }
  for (const std::string_view name : a.names) {
    append_escaped(out, name);
    out += '\n';
  }
  return out;
}

result<const account_action*> find_action(const invocation& in, const std::vector<account_action>& all) {
  const std::string& word = in.argument(0);
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const auto& a) { return a.name == word || a.also == word; });
  if (found == all.end()) return no_such_action(in.command(), word);
  const std::string name = std::format("{} {}: ", in.command().name, found->name);
  const std::size_t given = in.argument_count() - 1;
  if (given > found->arguments.size())
    return usage(std::format("{}{} is one argument too many", name, shown(in.argument(found->arguments.size() + 1))));
  if (given < found->arguments.size()) return usage(std::format("{}{} is missing", name, found->arguments[given]));
  return &*found;
}

} // namespace quorumd::cli
