#include "daemon/cli/framework/hotstuff_status.hpp"

#include "config/values.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/node_metrics.hpp"
#include "daemon/cli/framework/status_notes.hpp"

#include <absl/time/time.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::size_t hash_digits_shown = 12;

struct voter_words {
  const char* name; ///< in JSON
  const char* title;
  const char* text;
  const char* advice;
};

const voter_words& words_for(client::voter_state s) {
  static constexpr std::array<voter_words, static_cast<std::size_t>(client::voter_state::not_voting) + 1> all{{
      {"sound", "", "", ""},
      {"timed_out", "has timed out in this view", "It votes again in the next view, which begins if a quorum needs it.",
       ""},
      {"full_disk", "has no space", "Its disk is full.", "Free disk space."},
      {"slow_disk", "has a disk that does not keep up", "Its votes wait for seconds.",
       "Repair or relieve that disk before another member stops."},
      {"no_state", "does not vote yet", "By its own word, it waits for a snapshot.",
       "Members with more than a third of the weight in one row must hold it. In a new cluster, they start with "
       "hotstuff.backup."},
      {"lagging", "lags", "It lacks writes that committed seconds ago.",
       "Let it catch up before another member stops. If this lasts, check its network and its disk."},
      {"silent", "does not answer", "Its stream is open, but it sends no status.",
       "Ask its organisation to check its load, its disk and its network."},
      {"partitioned", "cannot reach", "Both run, but neither can vote for the other's blocks.",
       "Repair the network between them. Their logs say how the connections fail."},
      {"not_voting", "does not vote", "Blocks commit without its votes.",
       "Check its network to the leader before another member stops."},
  }};
  return all.at(static_cast<std::size_t>(s));
}

trouble voter_trouble(const client::hotstuff_report& h, const client::seat_row& s, client::voter_state state) {
  const voter_words& words = words_for(state);
  const auto other = std::ranges::find(h.seats, s.cut_from, &client::seat_row::id);
  return {.how = client::is_fault(state) ? trouble::severity::threatens : trouble::severity::note,
          .member = s.name,
          .title = escaped_text(s.name + " " + words.title + (other != h.seats.end() ? " " + other->name : "")),
          .text = words.text,
          .advice = words.advice};
}

trouble absent_seat(const client::seat_row& s, std::span<const client::status_row> rows) {
  const auto row = std::ranges::find(rows, s.id, &client::status_row::id);
  if (row != rows.end() && row->refused)
    return {.how = trouble::severity::threatens,
            .member = s.name,
            .title = escaped_text(s.name) + " is unreachable",
            .text = "It is " + escaped_text(row->error) + "."};
  return {.how = trouble::severity::threatens,
          .member = s.name,
          .title = escaped_text(s.name) + " is unreachable",
          .text = "This member has no stream to it.",
          .advice = "Ask its organisation. If its data is lost, approve a charter with a new key for it."};
}

trouble stalled_writes(const client::hotstuff_report& h) {
  return {.how = trouble::severity::stops,
          .title = "Writes do not commit",
          .text = "This member's writes have waited for " + std::to_string(h.stalled_ms / 1000) + " s.",
          .advice =
              h.faulty() != 0
                  ? "Repair the faulty members."
                  : "Check the bandwidth between the members, and whether hotstuff.timeout covers eight round trips.",
          .commands = {"quorumd latency"}};
}

void add_row_troubles(std::vector<trouble>& all, const client::status_row& r) {
  const std::string name = escaped_text(r.name);
  const std::string source = r.hotstuff ? "" : "By its own word: ";
  if (!r.corrupt.empty())
    all.push_back({.how = trouble::severity::threatens,
                   .member = r.name,
                   .title = name + " is corrupt",
                   .text = source + escaped_text(r.corrupt) + ".",
                   .advice = "Replace it: it draws a new key in an empty data directory, and a quorum approves a "
                             "charter with that key.",
                   .commands = {"quorumd charter next"}});
  if (!r.memory_alarm.empty())
    all.push_back({.how = r.hotstuff ? trouble::severity::stops : trouble::severity::threatens,
                   .member = r.name,
                   .title = name + " has no memory left",
                   .text = source + "It refuses puts: " + escaped_text(r.memory_alarm) + "."});
  else if (const auto why = no_space(r); why && (r.hotstuff || !r.accepting))
    all.push_back({.how = r.hotstuff ? trouble::severity::stops : trouble::severity::threatens,
                   .member = r.name,
                   .title = name + " has no space",
                   .text = source + (r.accepting ? "The store has reached the charter's quota." : "Its disk is full."),
                   .advice = !r.accepting               ? "Free disk space."
                             : r.hotstuff->counts_usage ? "Delete keys, or approve a charter with a larger quota."
                                                        : "Approve a charter with a larger quota, or with level 9, at "
                                                          "which deleted keys free their space at once."});
}

std::string usage_of(const client::seat_row& s) {
  return short_bytes(static_cast<double>(s.used_bytes)) +
         (s.quota_bytes == 0 ? "" : " of " + config::format_size(s.quota_bytes));
}

std::string usage_line(const client::hotstuff_report& h) {
  std::string line;
  for (const client::seat_row& s : h.seats)
    line += (line.empty() ? "usage: " : ", ") + escaped_text(s.name) + " " + usage_of(s);
  return h.unowned_bytes == 0
             ? line
             : line + "; " + short_bytes(static_cast<double>(h.unowned_bytes)) + " count for no member";
}

void add_quota_troubles(std::vector<trouble>& all, const client::hotstuff_report& h) {
  for (const client::seat_row& s : h.seats)
    if (s.quota_bytes != 0 && s.used_bytes >= kv::nearly_used_from(s.quota_bytes))
      all.push_back({.how = trouble::severity::note,
                     .member = s.name,
                     .title = escaped_text(s.name) + " has used most of its quota",
                     .text = "It uses " + usage_of(s) + ". Its puts above that are refused.",
                     .advice = "Delete keys that it has written, or approve a charter with a larger quota."});
}

} // namespace

const client::hotstuff_report* hotstuff_in(std::span<const client::status_row> rows) {
  const auto found = std::ranges::find_if(rows, [](const client::status_row& r) { return r.hotstuff.has_value(); });
  return found == rows.end() ? nullptr : &*found->hotstuff;
}

std::vector<std::string> hotstuff_lines(const client::hotstuff_report& h) {
  std::vector<std::string> lines{
      "epoch " + std::to_string(h.epoch) + ", view " + std::to_string(h.view) + ", " + counted(h.height, "block") +
      ", timeout " + config::format_duration(std::chrono::milliseconds(h.timeout_ms)) + ", charter " +
      std::to_string(h.serial) + " (" + escaped_text(h.charter.substr(0, hash_digits_shown)) + ")"};
  std::string weights;
  std::map<std::string, std::pair<std::vector<std::string>, std::uint64_t>> approvals;
  for (const client::seat_row& s : h.seats) {
    weights += (weights.empty() ? "weights: " : ", ") + escaped_text(s.name) + " " + std::to_string(s.weight);
    if (s.approves.empty()) continue;
    approvals[s.approves].first.push_back(escaped_text(s.name));
    approvals[s.approves].second += s.weight;
  }
  const std::string quorum = std::to_string(h.total() * 2 / 3 + 1);
  weights += "; a quorum is " + quorum + " of " + std::to_string(h.total());
  if (h.next_row_ms != 0)
    weights +=
        "; next row at " + absl::FormatTime("%F %T UTC", absl::FromUnixMillis(static_cast<std::int64_t>(h.next_row_ms)),
                                            absl::UTCTimeZone());
  lines.push_back(std::move(weights));
  if (h.counts_usage) lines.push_back(usage_line(h));
  for (const client::seat_row& s : h.seats)
    if (s.state != client::voter_state::sound) {
      const trouble t = voter_trouble(h, s, s.state);
      lines.push_back(t.title + ". " + t.text);
    }
  for (const auto& [hash, by] : approvals)
    lines.push_back("charter " + std::to_string(h.serial + 1) + " (" + escaped_text(hash.substr(0, hash_digits_shown)) +
                    ") is approved by " + listed(by.first) + ": weight " + std::to_string(by.second) +
                    (3 * by.second > 2 * h.total() ? ". It takes effect once its members have reported their clocks"
                                                   : ", and it needs " + quorum));
  return lines;
}

std::string survival_of(const client::hotstuff_report& h) {
  if (h.stalled_ms != 0 || h.faulty() >= h.tolerated()) return "survives no further faulty weight";
  return std::string("survives a ") + (h.faulty() == 0 ? "" : "further ") + "faulty weight of " +
         std::to_string(h.tolerated() - h.faulty()) + " in " + std::to_string(h.total());
}

std::vector<trouble> hotstuff_troubles(const client::hotstuff_report& h, std::span<const client::status_row> rows) {
  using enum trouble::severity;
  std::vector<trouble> all;
  std::uint64_t reached = 0;
  for (const client::seat_row& s : h.seats) {
    // A member of an earlier version judges no seats.
    const auto row = std::ranges::find(rows, s.id, &client::status_row::id);
    const bool has_row = row != rows.end() && row->error.empty();
    const client::voter_state state = h.epoch != 0 && has_row && !row->term ? client::voter_state::no_state : s.state;
    reached += s.connected && state != client::voter_state::no_state ? s.weight : 0;
    const bool row_tells = state == client::voter_state::full_disk && has_row && !row->accepting;
    if (state != client::voter_state::sound && !row_tells) all.push_back(voter_trouble(h, s, state));
  }
  const bool is_outside = h.epoch == 0 || std::ranges::none_of(rows, [&](const auto& r) {
                            return r.hotstuff && std::ranges::count(h.seats, r.id, &client::seat_row::id) != 0;
                          });
  if (!h.waits.empty())
    all.push_back({.how = is_outside ? stops : threatens,
                   .title = is_outside                                   ? "This member serves no clients"
                            : h.waits.starts_with(client::time_is_ahead) ? "Leases do not expire"
                                                                         : "A change waits",
                   .text = "Reason: " + escaped_text(h.waits) + "."});
  if (3 * reached <= 2 * h.total())
    all.push_back({.how = stops,
                   .title = "No quorum",
                   .text = "This member reaches a weight of " + std::to_string(reached) + " in " +
                           std::to_string(h.total()) + ", and needs more than two thirds.",
                   .advice = "Ask the other organisations to start their members, or repair the network. The log says "
                             "why a stream is refused.",
                   .commands = {"journalctl -u quorumd -n 50"}});
  if (h.stalled_ms != 0) all.push_back(stalled_writes(h));
  for (const client::seat_row& s : h.seats)
    if (s.accused)
      all.push_back({.how = threatens,
                     .member = s.name,
                     .title = escaped_text(s.name) + " has voted twice",
                     .text = "Its key is misused, or two daemons share it.",
                     .advice = "Show the evidence to the other organisations, and approve a charter without that key.",
                     .commands = {"quorumd charter evidence", "quorumd charter next"}});
  for (const client::seat_row& s : h.seats) {
    if (!s.connected) all.push_back(absent_seat(s, rows));
    if (s.refused != 0)
      all.push_back({.how = note,
                     .member = s.name,
                     .title = escaped_text(s.name) + " has sent invalid messages",
                     .text = "This member has closed its stream " + counted(s.refused, "time") + "."});
  }
  for (const client::status_row& r : rows)
    if (r.error.empty()) add_row_troubles(all, r);
  add_quota_troubles(all, h);
  return all;
}

void append_hotstuff(json_writer& w, const client::hotstuff_report& h) {
  w.key("hotstuff").begin_object().number("epoch", h.epoch).number("view", h.view).number("blocks", h.height);
  w.number("serial", h.serial).text("charter", h.charter).number("timeout_ms", h.timeout_ms);
  w.number("next_row_ms", h.next_row_ms).number("total_weight", h.total());
  w.number("tolerated_weight", h.tolerated()).number("faulty_weight", h.faulty()).text("waits", h.waits);
  w.number("stalled_ms", h.stalled_ms);
  w.number("level", std::uint64_t{h.level});
  if (h.counts_usage) w.number("unowned_bytes", h.unowned_bytes);
  w.key("members").begin_array();
  for (const client::seat_row& s : h.seats) {
    w.begin_object().text("name", s.name).number("weight", std::uint64_t{s.weight}).boolean("connected", s.connected);
    if (h.counts_usage) w.number("used_bytes", s.used_bytes).number("quota_bytes", s.quota_bytes);
    w.text("state", s.connected ? words_for(s.state).name : "unreachable").boolean("faulty", s.is_faulty());
    w.boolean("accused", s.accused).number("refused", s.refused).text("approves", s.approves).end_object();
  }
  w.end_array().end_object();
}

} // namespace quorumd::cli
