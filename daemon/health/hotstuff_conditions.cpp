#include "daemon/health/hotstuff_conditions.hpp"

#include "config/phrases/phrases.hpp"
#include "config/values.hpp"
#include "daemon/kv/quota.hpp"

#include <algorithm>
#include <array>
#include <format>

namespace quorumd::health {
namespace {

using phrases::counted;
using phrases::escaped_text;
using phrases::size_text;

/// ledger::pledge_level.
constexpr std::uint16_t pledge_level = 10;

struct voter_words {
  const char* name; ///< in JSON
  code id;
  const char* title;
  const char* text;
  const char* advice;
};

const voter_words& words_for(client::voter_state s) {
  static constexpr std::array<voter_words, static_cast<std::size_t>(client::voter_state::not_voting) + 1> all{{
      {"sound", code::not_voting, "", "", ""},
      {"timed_out", code::not_voting, "has timed out in this view",
       "It votes again within a minute, or as soon as a quorum needs it.", "Do nothing."},
      {"full_disk", code::disk_full, "has no space", "Its disk is full.", "Free disk space."},
      {"slow_disk", code::slow_disk, "has a disk that does not keep up", "Its votes wait for seconds.",
       "Repair or relieve that disk before another member stops."},
      {"no_state", code::not_voting, "does not vote yet", "By its own word, it waits for a snapshot.",
       "Members with more than a third of the weight in one row must hold it. In a new cluster, they start with "
       "hotstuff.backup."},
      {"lagging", code::lagging, "lags", "It lacks writes that committed seconds ago.",
       "Let it catch up before another member stops. If this lasts, check its network and its disk."},
      {"silent", code::member_unreachable, "does not answer", "Its stream is open, but it sends no status.",
       "Ask its organisation to check its load, its disk and its network."},
      {"partitioned", code::partition, "cannot reach", "Both run, but neither can vote for the other's blocks.",
       "Repair the network between them. Their logs say how the connections fail."},
      {"not_voting", code::not_voting, "does not vote", "Blocks commit without its votes.",
       "Check its network to the leader before another member stops."},
  }};
  return all.at(static_cast<std::size_t>(s));
}

condition voter_condition(const client::hotstuff_report& h, const client::seat_row& s, client::voter_state state) {
  const voter_words& words = words_for(state);
  const auto other = std::ranges::find(h.seats, s.cut_from, &client::seat_row::id);
  const bool stays_mute = state == client::voter_state::timed_out && h.level < pledge_level;
  return {.code = name_of(words.id),
          .how = client::is_fault(state) ? severity::threatens : severity::note,
          .member = s.name,
          .title = escaped_text(
              std::format("{} {}{}", s.name, words.title, other != h.seats.end() ? " " + other->name : "")),
          .text = stays_mute ? "It does not vote until a quorum needs it." : words.text,
          .advice = stays_mute ? "With 'level: 10' in the charter, it would return by itself." : words.advice};
}

condition awaited_seat(const client::seat_row& s) {
  return {.code = name_of(code::member_awaited),
          .how = severity::note,
          .member = s.name,
          .title = std::format("Large writes wait for {}", escaped_text(s.name)),
          .text = "It receives them later than the others. It leads, or a quorum needs it.",
          .advice = "Ask its organisation to check its bandwidth, and repair the members that do not vote."};
}

condition missing_next_quorum(const client::hotstuff_report& h) {
  std::vector<std::string> names;
  for (const client::seat_row& s : h.seats)
    if (s.next_weight != 0 && s.is_faulty()) names.push_back(escaped_text(s.name));
  return {.code = name_of(code::next_quorum_missing),
          .how = severity::threatens,
          .title = "The next weights have no quorum",
          .text = std::format("Members that cannot vote will hold {} of {}{}{}", h.next_faulty(), h.next_total,
                              names.empty() ? "" : ": " + phrases::listed(names),
                              h.level < pledge_level
                                  ? ". All writes can stop when these weights take effect."
                                  : ". The current weights stay until a quorum of the next ones can vote."),
          .advice = h.level < pledge_level ? "Repair those members now, and approve a charter with 'level: 10'."
                                           : "Repair those members, or approve a charter without them."};
}

condition absent_seat(const client::seat_row& s, status_rows rows) {
  const auto row = std::ranges::find(rows, s.id, &client::status_row::id);
  if (row != rows.end() && row->refused)
    return {.code = name_of(code::member_refused),
            .how = severity::threatens,
            .member = s.name,
            .title = std::format("{} is unreachable", escaped_text(s.name)),
            .text = std::format("It is {}.", escaped_text(row->error)),
            .advice = "Ask its organisation to compare the charter and the version."};
  return {.code = name_of(code::member_unreachable),
          .how = severity::threatens,
          .member = s.name,
          .title = std::format("{} is unreachable", escaped_text(s.name)),
          .text = "This member has no stream to it.",
          .advice = "Ask its organisation. If its data is lost, approve a charter with a new key for it."};
}

condition stalled_writes(const client::hotstuff_report& h) {
  return {.code = name_of(code::writes_stalled),
          .how = severity::stops,
          .title = "Writes do not commit",
          .text = std::format("This member's writes have waited for {} s.", h.stalled_ms / 1000),
          .advice =
              h.faulty() != 0
                  ? "Repair the faulty members."
                  : "Check the bandwidth between the members, and whether hotstuff.timeout covers eight round trips.",
          .commands = {"quorumd latency"}};
}

void add_row_conditions(std::vector<condition>& all, const client::status_row& r) {
  const std::string name = escaped_text(r.name);
  const std::string source = r.hotstuff ? "" : "By its own word: ";
  if (!r.corrupt.empty())
    all.push_back({.code = name_of(code::corrupt),
                   .how = severity::threatens,
                   .member = r.name,
                   .title = std::format("{} is corrupt", name),
                   .text = source + escaped_text(r.corrupt) + ".",
                   .advice = "Replace it: it draws a new key in an empty data directory, and a quorum approves a "
                             "charter with that key.",
                   .commands = {"quorumd charter next"}});
  if (!r.memory_alarm.empty())
    all.push_back({.code = name_of(code::memory_full),
                   .how = r.hotstuff ? severity::stops : severity::threatens,
                   .member = r.name,
                   .title = std::format("{} has no memory left", name),
                   .text = std::format("{}It refuses puts: {}.", source, escaped_text(r.memory_alarm)),
                   .advice = "Delete keys, or raise its memory limit."});
  else if (const auto why = no_space(r); why && (r.hotstuff || !r.accepting))
    all.push_back({.code = name_of(r.accepting ? code::quota_reached : code::disk_full),
                   .how = r.hotstuff ? severity::stops : severity::threatens,
                   .member = r.name,
                   .title = std::format("{} has no space", name),
                   .text = source + (r.accepting ? "The store has reached the charter's quota." : "Its disk is full."),
                   .advice = !r.accepting               ? "Free disk space."
                             : r.hotstuff->counts_usage ? "Delete keys, or approve a charter with a larger quota."
                                                        : "Approve a charter with a larger quota, or with level 9, at "
                                                          "which deleted keys free their space at once."});
}

void add_quota_conditions(std::vector<condition>& all, const client::hotstuff_report& h) {
  for (const client::seat_row& s : h.seats)
    if (s.quota_bytes != 0 && s.used_bytes >= kv::nearly_used_from(s.quota_bytes))
      all.push_back({.code = name_of(code::quota_nearly_used),
                     .how = severity::note,
                     .member = s.name,
                     .title = std::format("{} has used most of its quota", escaped_text(s.name)),
                     .text = std::format("It uses {}. Its puts above that are refused.", usage_of(s)),
                     .advice = "Delete keys that it has written, or approve a charter with a larger quota."});
}

} // namespace

std::string usage_of(const client::seat_row& s) {
  return size_text(static_cast<double>(s.used_bytes)) +
         (s.quota_bytes == 0 ? "" : std::format(" of {}", config::format_size(s.quota_bytes)));
}

std::string survival_of(const client::hotstuff_report& h) {
  if (h.stalled_ms != 0 || h.faulty() >= h.tolerated()) return "survives no further faulty weight";
  const std::uint64_t spare = h.tolerated() - h.faulty();
  const std::string now =
      std::format("survives a {}faulty weight of {} in {}", h.faulty() == 0 ? "" : "further ", spare, h.total());
  const std::uint64_t next_spare = h.next_tolerated() - std::min(h.next_faulty(), h.next_tolerated());
  if (h.next_total == 0 || (next_spare == spare && h.next_total == h.total())) return now;
  return std::format("{}, and of {} in {} with the next weights", now, next_spare, h.next_total);
}

std::vector<condition> hotstuff_conditions(const client::hotstuff_report& h, status_rows rows) {
  using enum severity;
  std::vector<condition> all;
  std::uint64_t reached = 0;
  for (const client::seat_row& s : h.seats) {
    // A member's row may be newer than the state of its seat.
    const auto row = std::ranges::find(rows, s.id, &client::status_row::id);
    const bool has_row = row != rows.end() && row->error.empty();
    const client::voter_state state = h.epoch != 0 && has_row && !row->term ? client::voter_state::no_state : s.state;
    reached += s.connected && state != client::voter_state::no_state ? s.weight : 0;
    const bool row_tells = state == client::voter_state::full_disk && has_row && !row->accepting;
    if (state != client::voter_state::sound && !row_tells) all.push_back(voter_condition(h, s, state));
  }
  const bool is_outside = h.epoch == 0 || std::ranges::none_of(rows, [&](const auto& r) {
                            return r.hotstuff && std::ranges::count(h.seats, r.id, &client::seat_row::id) != 0;
                          });
  if (!h.waits.empty())
    all.push_back({.code = name_of(is_outside ? code::not_serving : code::change_waits),
                   .how = is_outside ? stops : threatens,
                   .title = is_outside        ? "This member serves no clients"
                            : h.is_time_ahead ? "Leases do not expire"
                                              : "A change waits",
                   .text = std::format("Reason: {}.", escaped_text(h.waits)),
                   .advice = "If this lasts, see docs/operating/hotstuff-recovery.md."});
  if (3 * reached <= 2 * h.total())
    all.push_back({.code = name_of(code::no_quorum),
                   .how = stops,
                   .title = "No quorum",
                   .text = std::format("This member reaches a weight of {} in {}, and needs more than two thirds.",
                                       reached, h.total()),
                   .advice = "Ask the other organisations to start their members, or repair the network. The log says "
                             "why a stream is refused.",
                   .commands = {"journalctl -u quorumd -n 50"}});
  if (h.stalled_ms != 0) all.push_back(stalled_writes(h));
  if (h.next_faulty() > h.next_tolerated() && h.faulty() <= h.tolerated()) all.push_back(missing_next_quorum(h));
  for (const client::seat_row& s : h.seats)
    if (s.accused) all.push_back(double_vote(s));
  for (const client::seat_row& s : h.seats) {
    if (!s.connected) all.push_back(absent_seat(s, rows));
    if (s.connected && s.is_awaited) all.push_back(awaited_seat(s));
    if (s.refused != 0)
      all.push_back({.code = name_of(code::invalid_messages),
                     .how = note,
                     .member = s.name,
                     .title = std::format("{} has sent invalid messages", escaped_text(s.name)),
                     .text = std::format("This member has closed its stream {}.", counted(s.refused, "time")),
                     .advice = "Show its organisation the reasons in this member's log."});
  }
  for (const client::status_row& r : rows)
    if (r.error.empty()) add_row_conditions(all, r);
  add_quota_conditions(all, h);
  return all;
}

condition double_vote(const client::seat_row& s) {
  return {.code = name_of(code::double_vote),
          .how = severity::threatens,
          .member = s.name,
          .title = std::format("{} has voted twice", escaped_text(s.name)),
          .text = "Its key is misused, or two daemons share it.",
          .advice = "Show the evidence to the other organisations, and approve a charter without that key.",
          .commands = {"quorumd charter evidence", "quorumd charter next"}};
}

const char* name_of(client::voter_state s) {
  return words_for(s).name;
}

} // namespace quorumd::health
