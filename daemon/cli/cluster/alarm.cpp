#include "daemon/cli/cluster/alarm.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/health/alarms.hpp"
#include "daemon/health/assessment.hpp"

#include <format>
#include <vector>

namespace quorumd::cli {
namespace {

const char* alarm_role(const client::status_row& r) {
  return r.error.empty() ? client::role_of(r) : "unreachable";
}

coro::task<int> list_alarms(command_context* s) {
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return complain(rows.error());
  const int code = print(s->json ? alarms_json(*rows) : alarms_table(*rows));
  using enum health::code;
  for (const health::condition& c : health::conditions_in(*rows))
    if (is(c, quota_nearly_used) || is(c, memory_nearly_used) || is(c, keyspace_full)) remark(health::line_of(c));
  std::vector<std::string> silent;
  for (const client::status_row& r : *rows)
    if (!r.error.empty()) silent.push_back(r.name);
  if (!silent.empty()) remark(std::format("no answer from {}, so alarms may be missing", listed(silent)));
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
    for (const health::raised_alarm& a : health::alarms_of(r, rows)) {
      lines.push_back({hex64(r.id.value()), name, alarm_role(r), std::string(name_of(a.what)), escaped_text(a.reason)});
    }
  }
  return lines.size() == 1 ? std::string() : in_columns(lines);
}

std::string alarms_json(std::span<const client::status_row> rows) {
  json_writer w;
  w.begin_array();
  for (const client::status_row& r : rows) {
    for (const health::raised_alarm& a : health::alarms_of(r, rows)) {
      w.begin_object().text("id", hex64(r.id.value())).text("name", r.name);
      w.text("role", alarm_role(r)).text("alarm", name_of(a.what)).text("reason", a.reason).end_object();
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
              "           storage.quota_bytes. Then the alarm ends by itself. A full tenant has this alarm too.\n"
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
