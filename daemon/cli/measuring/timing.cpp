#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/measuring/timing_table.hpp"
#include "daemon/health/rows.hpp"
#include "daemon/protocol/verification.hpp"

namespace quorumd::cli {
namespace {

coro::task<int> show_timing(command_context* s) {
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return complain(rows.error());
  if (health::hotstuff_in(*rows) != nullptr)
    co_return complain(client::call_error(
        wire::request_errc::refused, "", "a HotStuff cluster does not measure its timeout. 'quorumd status' shows it"));
  if (health::in_keyspace(*rows))
    co_return complain(
        client::call_error(wire::request_errc::refused, "",
                           "the timing is about the whole cluster, so only the keyspace 'default' shows it"));
  const int code = print(s->json ? timing_json(*rows) : timing_text(*rows));
  if (client::groups_in(*rows) > 1)
    remark("these figures are about group 1. Each other group times its own leader by the same rules");
  co_return code;
}

int run_timing(const invocation& in) {
  return run_client(in, [](command_context& s) { return show_timing(&s); });
}

} // namespace

command_spec timing_command() {
  return {.name = "timing",
          .summary = "show each member's election timeout, and its reason",
          .details = "A follower waits one election timeout for a silent leader. With raft.timing: measured,\n"
                     "each follower derives the timeout from how late the leader is heard.\n"
                     "\n"
                     "Prints for each member the timeout in force and its reason. For each follower, it adds the\n"
                     "measured lateness, and the false alarms that other timeouts would have raised in the last day.\n"
                     "A false alarm is a silence of a leader that was well. It causes an election if a majority has\n"
                     "one at the same time. docs/internals/timing.md explains the rules.",
          .examples = {"quorumd timing", "quorumd timing --output json"},
          .run = run_timing};
}

} // namespace quorumd::cli
