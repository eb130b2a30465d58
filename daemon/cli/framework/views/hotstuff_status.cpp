#include "daemon/cli/framework/views/hotstuff_status.hpp"

#include "config/values.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/health/hotstuff_conditions.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <map>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::size_t hash_digits_shown = 12;

std::string usage_line(const client::hotstuff_report& h) {
  std::string line;
  for (const client::seat_row& s : h.seats)
    line += std::format("{}{} {}", line.empty() ? "usage: " : ", ", escaped_text(s.name), health::usage_of(s));
  return h.unowned_bytes == 0
             ? line
             : std::format("{}; {} count for no member", line, size_text(static_cast<double>(h.unowned_bytes)));
}

} // namespace

std::vector<std::string> hotstuff_lines(const client::hotstuff_report& h) {
  std::vector<std::string> lines{std::format("epoch {}, view {}, {}, timeout {}, charter {} ({})", h.epoch, h.view,
                                             counted(h.height, "block"),
                                             config::format_duration(std::chrono::milliseconds(h.timeout_ms)), h.serial,
                                             escaped_text(h.charter.substr(0, hash_digits_shown)))};
  std::string weights;
  std::map<std::string, std::pair<std::vector<std::string>, std::uint64_t>> approvals;
  for (const client::seat_row& s : h.seats) {
    weights += std::format("{}{} {}", weights.empty() ? "weights: " : ", ", escaped_text(s.name), s.weight);
    if (s.approves.empty()) continue;
    approvals[s.approves].first.push_back(escaped_text(s.name));
    approvals[s.approves].second += s.weight;
  }
  const std::string quorum = std::to_string(h.total() * 2 / 3 + 1);
  weights += std::format("; a quorum is {} of {}", quorum, h.total());
  if (h.next_row_ms != 0)
    weights += std::format("; next row at {}", coro::utc_text(h.next_row_ms, coro::time_form::readable));
  lines.push_back(std::move(weights));
  if (h.counts_usage) lines.push_back(usage_line(h));
  for (const auto& [hash, by] : approvals)
    lines.push_back(std::format("charter {} ({}) is approved by {}: weight {}{}", h.serial + 1,
                                escaped_text(hash.substr(0, hash_digits_shown)), listed(by.first), by.second,
                                3 * by.second > 2 * h.total()
                                    ? ". It takes effect once a quorum of its weights can vote"
                                    : std::format(", and it needs {}", quorum)));
  return lines;
}

void append_hotstuff(json_writer& w, const client::hotstuff_report& h) {
  w.key("hotstuff").begin_object().number("epoch", h.epoch).number("view", h.view).number("blocks", h.height);
  w.number("serial", h.serial).text("charter", h.charter).number("timeout_ms", h.timeout_ms);
  w.number("next_row_ms", h.next_row_ms).number("total_weight", h.total());
  w.number("tolerated_weight", h.tolerated()).number("faulty_weight", h.faulty()).text("waits", h.waits);
  w.number("stalled_ms", h.stalled_ms).number("next_total_weight", h.next_total);
  w.number("next_tolerated_weight", h.next_tolerated()).number("next_faulty_weight", h.next_faulty());
  w.number("level", std::uint64_t{h.level});
  if (h.counts_usage) w.number("unowned_bytes", h.unowned_bytes);
  w.key("members").begin_array();
  for (const client::seat_row& s : h.seats) {
    w.begin_object().text("name", s.name).number("weight", std::uint64_t{s.weight}).boolean("connected", s.connected);
    if (h.counts_usage) w.number("used_bytes", s.used_bytes).number("quota_bytes", s.quota_bytes);
    w.text("state", s.connected ? health::name_of(s.state) : "unreachable").boolean("faulty", s.is_faulty());
    w.number("next_weight", std::uint64_t{s.next_weight}).boolean("awaited", s.is_awaited);
    w.boolean("accused", s.accused).number("refused", s.refused).text("approves", s.approves).end_object();
  }
  w.end_array().end_object();
}

} // namespace quorumd::cli
