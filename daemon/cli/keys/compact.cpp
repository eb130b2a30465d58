#include "consensus/types/number.hpp"
#include "daemon/cli/framework/command.hpp"

#include <format>

namespace quorumd::cli {
namespace {

coro::task<int> compact(command_context* s, revision at) {
  client::client_body body = kv::command(kv::compact{at});
  const client::call_result answer = co_await s->call(std::move(body));
  if (body_of<kv::reply>(answer) == nullptr) co_return complain(failure_of(*s, answer));
  std::string out;
  if (s->json)
    json_writer(out).begin_object().number("compacted", at.value()).end_object();
  else
    out = std::format("compacted revision {}", at.value());
  co_return print(out + "\n");
}

int run_compact(const invocation& in) {
  const auto at = parse_number(in.argument(0));
  if (!at || *at == 0)
    return complain(
        usage(std::format("compact: expected a revision, a number from 1, and got {}", shown(in.argument(0)))));
  return run_client(in, [&](command_context& s) { return compact(&s, revision(*at)); });
}

} // namespace

command_spec compact_command() {
  return {.name = "compact",
          .summary = "discard the history before a revision",
          .arguments = {{"R"}},
          .details = "Later reads at revisions below R fail. The current values stay.",
          .examples = {"quorumd compact 1000"},
          .run = run_compact};
}

} // namespace quorumd::cli
