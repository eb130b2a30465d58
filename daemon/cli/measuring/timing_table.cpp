#include "daemon/cli/measuring/timing_table.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/views/group_status.hpp"
#include "daemon/health/rows.hpp"

#include <algorithm>
#include <chrono>
#include <format>

namespace quorumd::cli {
namespace {

double in_milliseconds(std::chrono::microseconds time) {
  return static_cast<double>(time.count()) / 1000;
}

std::string observed_text(std::chrono::microseconds time) {
  using namespace std::chrono_literals;
  return time >= 23h ? "the last day" : duration_text(time, time_style::in_words);
}

std::string alarms_text(std::uint32_t alarms) {
  return alarms == 0 ? "none" : grouped(alarms);
}

/// The configured timeout comes first, and then the others.
std::string other_timeouts(const client::timing_report& t) {
  const auto configured = std::ranges::find(t.line.alarms, t.configured, &client::alarm_count::timeout);
  const std::uint32_t alarms = configured == t.line.alarms.end() ? 0 : configured->alarms;
  std::string out =
      std::format("  election_timeout {}: {} in {}", duration_text(t.configured, time_style::timeout),
                  alarms == 0 ? "no false alarm" : counted(alarms, "false alarm"), observed_text(t.line.observed));
  for (const client::alarm_count& c : t.line.alarms)
    if (c.timeout != t.configured)
      out += std::format("; {}: {}", duration_text(c.timeout, time_style::timeout), alarms_text(c.alarms));
  return std::format("{}\n  measured timeout, now {}: {}\n", out, duration_text(t.advised, time_style::timeout),
                     alarms_text(t.line.advised_alarms));
}

std::string paragraph_of(std::span<const client::status_row> rows, const client::status_row& r) {
  std::string out = escaped_text(r.name);
  if (!r.error.empty()) {
    out += ": ";
    append_escaped(out, r.error);
    return out + "\n";
  }
  if (!r.timing) return std::format("{}: it reports no timing\n", out);
  const client::timing_report& t = *r.timing;
  const bool leads = r.role == raft::role::leader;
  const auto leader = std::ranges::find(rows, r.leader, &client::status_row::id);
  out += leads                  ? " leads"
         : leader == rows.end() ? " knows no leader"
                                : std::format(" follows {}", escaped_text(leader->name));
  out += std::format(" (raft.timing: {})\n  {}\n", client::name_of(t.mode), health::patience_text(t));
  if (t.mode == client::timing_mode::fixed) return out;
  if (t.false_elections != 0)
    out += std::format("  {} since its start\n", counted(t.false_elections, "false election"));
  if (leads)
    return std::format("{}  a heartbeat leaves every {}\n", out, duration_text(t.heartbeat, time_style::timeout));
  if (t.line.alarms.empty() && t.heartbeat.count() == 0 && r.leader)
    return std::format("{}  nothing is measured: the leader has fixed timing\n", out);
  if (t.line.alarms.empty()) return std::format("{}  nothing is measured yet\n", out);
  return std::format("{}  the leader was late by {} at most in {}, and by {} at p99.9 of {}\n{}", out,
                     duration_text(t.line.largest, time_style::timeout),
                     observed_text(std::min<std::chrono::microseconds>(t.line.observed, std::chrono::minutes(10))),
                     duration_text(t.line.percentile, time_style::timeout), observed_text(t.line.observed),
                     other_timeouts(t));
}

void append_line(json_writer& w, const client::line_report& line) {
  w.begin_object().number("observed_seconds", in_milliseconds(line.observed) / 1000, 0);
  w.number("largest_lateness_ms", in_milliseconds(line.largest), 1);
  w.number("p999_lateness_ms", in_milliseconds(line.percentile), 0);
  w.number("advised_alarms", line.advised_alarms).key("timeouts").begin_array();
  for (const client::alarm_count& c : line.alarms)
    w.begin_object().number("timeout_ms", in_milliseconds(c.timeout), 0).number("alarms", c.alarms).end_object();
  w.end_array().end_object();
}

void append_timing(json_writer& w, const client::timing_report& t) {
  w.text("mode", client::name_of(t.mode));
  append_patience(w, t);
  w.number("election_timeout_ms", in_milliseconds(t.configured), 0);
  if (t.mode == client::timing_mode::fixed) return;
  w.number("advised_ms", in_milliseconds(t.advised), 0).number("heartbeat_ms", in_milliseconds(t.heartbeat), 0);
  w.number("false_elections", t.false_elections);
  if (!t.line.alarms.empty()) append_line(w.key("line"), t.line);
}

} // namespace

std::string timing_text(std::span<const client::status_row> rows) {
  std::string out;
  for (const client::status_row& r : rows) out += (out.empty() ? "" : "\n") + paragraph_of(rows, r);
  return out;
}

std::string timing_json(std::span<const client::status_row> rows) {
  json_writer w;
  w.begin_array();
  for (const client::status_row& r : rows) {
    w.begin_object().text("name", r.name);
    if (r.error.empty())
      w.text("role", client::role_of(r));
    else
      w.text("error", r.error);
    if (r.timing) append_timing(w, *r.timing);
    w.end_object();
  }
  return w.end_array().line();
}

} // namespace quorumd::cli
