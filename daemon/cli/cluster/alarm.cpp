#include "daemon/cli/cluster/alarm.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/args.hpp"
#include "daemon/cli/framework/command_context.hpp"
#include "daemon/cli/framework/commands.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/group_status.hpp"
#include "daemon/cli/framework/hotstuff_status.hpp"
#include "daemon/cli/framework/json_output.hpp"
#include "daemon/cli/framework/node_metrics.hpp"
#include "daemon/cli/framework/status_notes.hpp"
#include "daemon/cli/framework/terminal.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

namespace quorumd::cli {
namespace {

struct alarm {
  std::string_view name;
  std::string reason;
};

const char* alarm_role(const client::status_row& r) {
  return r.error.empty() ? client::role_of(r) : "unreachable";
}

std::vector<alarm> alarms_of(const client::status_row& r, std::span<const client::status_row> rows) {
  std::vector<alarm> all;
  const auto is_accused = [&](const client::seat_row& s) { return s.id == r.id && s.accused; };
  if (const client::hotstuff_report* h = hotstuff_in(rows); h != nullptr && std::ranges::any_of(h->seats, is_accused))
    all.push_back({"DOUBLEVOTE", "it has voted for two blocks in one round"});
  if (!r.split.empty()) all.push_back({"SPLIT", r.split});
  if (const auto why = no_space(r)) all.push_back({"NOSPACE", *why});
  if (const std::string why = corruption_of(r); r.error.empty() && !why.empty()) all.push_back({"CORRUPT", why});
  return all;
}

coro::task<int> list_alarms(command_context* s) {
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return complain(rows.error());
  const int code = print(s->json ? alarms_json(*rows) : alarms_table(*rows));
  if (const std::string note = nearly_full(*rows); !note.empty()) remark(note);
  if (const std::string note = scarce_memory(*rows); !note.empty()) remark(note);
  const client::metrics_reply own = co_await glance_at_metrics(s);
  if (const std::string note = full_keyspaces(own); !note.empty()) remark(note);
  std::vector<std::string> silent;
  for (const client::status_row& r : *rows)
    if (!r.error.empty()) silent.push_back(r.name);
  if (!silent.empty()) remark("no answer from " + listed(silent) + ", so alarms may be missing");
  co_return code;
}

int run_alarm(const invocation& in) {
  const std::string& action = in.argument(0);
  if (action != "list") return complain(no_such_action(in.command(), action));
  return run_client(in, [](command_context& s) { return list_alarms(&s); });
}

} // namespace

std::string alarms_table(std::span<const client::status_row> rows) {
  std::vector<std::vector<std::string>> lines{{"id", "name", "role", "alarm", "reason"}};
  for (const client::status_row& r : rows) {
    const std::string name = escaped_text(r.name);
    for (const alarm& a : alarms_of(r, rows)) {
      lines.push_back({hex64(r.id.value()), name, alarm_role(r), std::string(a.name), escaped_text(a.reason)});
    }
  }
  return lines.size() == 1 ? std::string() : in_columns(lines);
}

std::string alarms_json(std::span<const client::status_row> rows) {
  json_writer w;
  w.begin_array();
  for (const client::status_row& r : rows) {
    for (const alarm& a : alarms_of(r, rows)) {
      w.begin_object().text("id", hex64(r.id.value())).text("name", r.name);
      w.text("role", alarm_role(r)).text("alarm", a.name).text("reason", a.reason).end_object();
    }
  }
  return w.end_array().line();
}

command_spec alarm_command() {
  return {.name = "alarm",
          .summary = "list the reasons why members refuse puts or all requests",
          .arguments = {{.name = "list"}},
          .details =
              "Prints a line for each alarm: member, alarm and reason. Prints nothing if there is none.\n"
              "  NOSPACE  The member has too little space for puts. Free disk space, delete keys, or raise\n"
              "           storage.quota_bytes. Then the alarm ends by itself.\n"
              "  CORRUPT  The member's data differs from the majority's, so it serves nothing. Run 'quorumd member\n"
              "           replace' and start it with an empty data directory. Keep the old directory to find the\n"
              "           cause.\n"
              "  SPLIT    The members form two clusters with different data. Keep every data directory, and see\n"
              "           docs/operating/troubleshooting.md.\n"
              "  DOUBLEVOTE  A HotStuff member has voted twice in one round. See 'quorumd charter evidence'.\n"
              "\n"
              "Notes name members that did not answer, full tenants, and stores that use four fifths of their quota.",
          .examples = {"quorumd alarm list", "quorumd alarm list --output json"},
          .run = run_alarm};
}

} // namespace quorumd::cli
