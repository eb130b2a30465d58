#include "daemon/health/raft_conditions.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/health/group_progress.hpp"
#include "daemon/health/member_conditions.hpp"
#include "daemon/protocol/verification.hpp"

#include <algorithm>
#include <cstddef>
#include <format>

namespace quorumd::health {
namespace {

using phrases::counted;
using phrases::escaped_text;
using phrases::shell_word;

struct quorum {
  std::size_t voters = 0;
  std::size_t answer = 0;
  std::size_t sound = 0;     ///< those that answer, and can help to commit
  std::size_t with_data = 0; ///< the sound ones that are no witnesses
  bool has_sole_copy = false;
  bool stalls = false; ///< in any group
  [[nodiscard]] std::size_t needed() const { return voters / 2 + 1; }
  [[nodiscard]] bool lost() const { return answer < needed(); }
  [[nodiscard]] std::size_t failures_survived() const {
    return sound <= needed() || with_data == 0 || has_sole_copy ? 0 : std::min(sound - needed(), with_data - 1);
  }
  [[nodiscard]] std::string text() const {
    return std::format("{} of {}{}", answer, counted(voters, "voter"), answer == 1 ? " answers" : " answer");
  }
};

/// A member in an earlier row that has no connection to this one, although both answer; null if there is none.
const client::status_row* partitioned_from(const client::status_row& r, status_rows rows) {
  for (const client::status_row* other = rows.data(); other != &r; ++other)
    if (are_partitioned(r, *other)) return other;
  return nullptr;
}

bool lags(const client::status_row& r, status_rows rows) {
  return std::ranges::any_of(group_progress::of_all(rows), [&](const group_progress& g) { return g.lags(r); });
}

/// Whether it lags, and no other condition names the cause.
bool only_lags(const client::status_row& r, status_rows rows) {
  return r.accepting && !has_backlog(r) && !r.loading && r.corrupt.empty() && lags(r, rows);
}

quorum quorum_of(status_rows rows) {
  quorum q{.stalls = std::ranges::any_of(group_progress::of_all(rows), &group_progress::stalls)};
  for (const client::status_row& r : rows) {
    if (r.learner) continue;
    ++q.voters;
    if (!r.error.empty()) continue;
    ++q.answer;
    q.has_sole_copy = q.has_sole_copy || r.sole_copy;
    if (!is_sound(r, rows)) continue;
    ++q.sound;
    if (!r.witness) ++q.with_data;
  }
  return q;
}

condition no_leader(status_rows rows, const quorum& q) {
  condition t{.code = name_of(code::no_leader), .how = severity::stops, .title = "No leader"};
  t.text = std::format("Writes and linearizable reads wait. {}, and a leader needs {}.", q.text(), q.needed());
  // A witness votes only for a member that has all its entries. Its commit index may be lower than its log's end.
  const auto is_away = [](const client::status_row& r) { return !r.learner && !r.witness && !r.error.empty(); };
  const auto is_witness = [](const client::status_row& r) { return r.witness && r.error.empty(); };
  const auto damaged = std::ranges::find_if(rows, &client::status_row::lacks_entries);
  if (!q.lost() && damaged != rows.end()) {
    const bool all_run = q.answer == q.voters;
    t.advice = std::format(
        "{} has lost the end of its log, and votes only if it is sure that the candidate has those writes. {}",
        escaped_text(damaged->name),
        all_run ? "If this lasts, stop all members, and recover from the one with the newest log."
                : "Start all members.");
    t.commands = {all_run ? "quorumd help recover" : "systemctl start quorumd"};
  } else if (!q.lost() && q.with_data < q.needed() && std::ranges::any_of(rows, is_away) &&
             std::ranges::any_of(rows, is_witness)) {
    t.advice =
        "The witness may know of writes that only the member that is down has. If this lasts, start that member.";
    t.commands = {"systemctl start quorumd"};
  } else if (q.lost() && std::ranges::any_of(rows, &client::status_row::refused)) {
    t.advice = "Some members run, but are refused. Their rows say why. Keep every data directory.";
    t.commands = {"journalctl -u quorumd -n 50"};
  } else if (q.lost()) {
    t.advice = "This is one member's view, so ask the others too. Start the members that are down, or repair the "
               "network. Only if a majority is lost for good, see 'quorumd help recover'.";
    t.commands = {"systemctl start quorumd", "quorumd recover --data-dir /var/lib/quorumd --force-new-cluster"};
  } else {
    t.advice =
        "An election takes less than a second. If this lasts, the members do not reach each other: look at their "
        "logs.";
    t.commands = {"journalctl -u quorumd -n 50"};
  }
  if (std::ranges::count(rows, 0, &client::status_row::certificate_days) != 0)
    t.advice = std::format("If a certificate has expired, renew it with 'quorumd cert renew'. Otherwise: {}", t.advice);
  return t;
}

condition silent_member(const client::status_row& r, const quorum& q) {
  condition t{.code = name_of(code::member_unreachable), .how = severity::threatens, .member = r.name};
  t.title = std::format("{} does not answer", escaped_text(r.name));
  t.text = r.error + ".";
  if (!r.learner && !q.stalls)
    t.text += q.answer == q.needed() ? " The cluster serves, and survives no further failure." : " The cluster serves.";
  if (q.lost()) {
    t.advice = "Start the member. Keep its data directory: it may have writes that the others lack.";
    t.commands = {"systemctl start quorumd"};
    return t;
  }
  t.advice = "Start the member. If its machine or data is lost, replace it.";
  t.commands = {"systemctl start quorumd", std::format("quorumd member replace {}", shell_word(r.name + "=HOST:PORT"))};
  return t;
}

condition refused_member(const client::status_row& r) {
  return {.code = name_of(code::member_refused),
          .how = severity::threatens,
          .member = r.name,
          .title = std::format("{} runs, but is refused", escaped_text(r.name)),
          .text = std::format("It is {}.", r.error),
          .advice = "Its row and its log say why. Keep its data directory.",
          .commands = {"journalctl -u quorumd -n 50"}};
}

void add_backlogs(std::vector<condition>& all, status_rows rows, const quorum& q) {
  for (const client::status_row& r : rows)
    if (has_backlog(r) && r.accepting) // otherwise another condition names the cause
      all.push_back({.code = name_of(code::slow_disk),
                     .how = q.stalls && !r.learner ? severity::stops : severity::threatens,
                     .member = r.name,
                     .title = std::format("The disk of {} does not keep up", escaped_text(r.name)),
                     .text = std::format("Its writes wait for {} s.", r.log_backlog_s),
                     .advice = "Repair or relieve that disk before you stop another member.",
                     .commands = {"iostat -x 1"}});
}

void add_lag(std::vector<condition>& all, const client::status_row& r, status_rows rows, const quorum& q) {
  const auto waits_for_it = [&](const group_progress& g) { return g.lags(r) && g.stalls(); };
  const bool stops_writes = !r.learner && std::ranges::any_of(group_progress::of_all(rows), waits_for_it);
  if (!only_lags(r, rows) && (r.accepting || !stops_writes)) return;
  condition t{.code = name_of(code::lagging),
              .how = r.learner ? severity::note : severity::threatens,
              .member = r.name,
              .title = std::format("{} lags", escaped_text(r.name)),
              .text = "It lacks writes that committed seconds ago.",
              .advice = "Let it catch up before you stop another member. If this lasts, check its disk and network.",
              .commands = {"quorumd latency"}};
  if (stops_writes) {
    t.how = severity::stops;
    t.text = std::format("Writes wait until it has caught up. {}.", q.text());
    t.advice = !r.accepting          ? "Free space on its volume, or start the members that are down."
               : q.answer < q.voters ? "Start the members that are down, or repair the network."
                                     : "Check the members' links to the leader, and their disks.";
  } else if (!serves_all_groups(r, rows)) {
    return; // `group_lagging` names it
  }
  all.push_back(std::move(t));
}

void add_replication(std::vector<condition>& all, status_rows rows, const quorum& q) {
  for (const client::status_row& r : rows)
    if (const client::status_row* const other = partitioned_from(r, rows))
      all.push_back(
          {.code = name_of(code::partition),
           .how = severity::threatens,
           .member = r.name,
           .title = std::format("{} and {} cannot reach each other", escaped_text(other->name), escaped_text(r.name)),
           .text = "Both run, but neither can follow the other.",
           .advice = "Repair the network between them. Their logs say how the connections fail.",
           .commands = {"journalctl -u quorumd -n 50"}});
  const auto is_late_copy = [&](const auto& r) { return !r.learner && !r.witness && only_lags(r, rows); };
  const bool has_named_cause = q.with_data <= 1 && std::ranges::none_of(rows, is_late_copy);
  if (const auto r = std::ranges::find_if(rows, &client::status_row::sole_copy); r != rows.end() && !has_named_cause)
    all.push_back({.code = name_of(code::sole_copy),
                   .how = severity::threatens,
                   .member = r->name,
                   .title = std::format("Only {} has the newest writes", escaped_text(r->name)),
                   .text = "It commits with a witness, because no other member keeps up.",
                   .advice = "Keep it running until another member has caught up. If this lasts, look for a slow disk.",
                   .commands = {"quorumd latency"}});
}

std::vector<std::string> leaderless_groups(status_rows rows) {
  std::vector<std::string> all;
  for (std::size_t n = 2; n <= client::groups_in(rows); ++n)
    if (group_progress(rows, n).leader() == nullptr) all.push_back(std::to_string(n));
  return all;
}

condition no_leader_in(const std::vector<std::string>& groups) {
  return {.code = name_of(code::no_leader),
          .how = severity::stops,
          .subject = "groups",
          .title = (groups.size() == 1 ? "No leader in group " : "No leader in groups ") + phrases::listed(groups),
          .text = "Writes and linearizable reads wait in the keyspaces there.",
          .advice = "An election takes less than a second. If this lasts, start the members that are down.",
          .commands = {"journalctl -u quorumd -n 50"}};
}

/// A member that has not started the further groups yet reports none of them.
client::status_row with_all_groups(client::status_row r, status_rows rows) {
  r.further.resize(client::groups_in(rows) - 1);
  r.reported.clear(); // assess() adds them for every protocol
  return r;
}

} // namespace

bool is_sound(const client::status_row& r, status_rows rows) {
  const bool is_slow = has_backlog(r) || lags(r, rows);
  if (!r.error.empty() || !r.accepting || is_slow || r.loading || r.lacks_entries) return false;
  if (std::ranges::any_of(r.reported, [](const condition& c) { return kind_of(c).fails_readiness; })) return false;
  return r.corrupt.empty() && serves_all_groups(r, rows) && partitioned_from(r, rows) == nullptr;
}

std::string survival_of(status_rows rows) {
  const std::size_t spare = quorum_of(rows).failures_survived();
  return spare == 0 ? "cannot lose a voter" : std::format("survives the loss of {}", counted(spare, "voter"));
}

std::vector<condition> raft_conditions(status_rows rows, std::string_view asked) {
  std::vector<condition> all;
  const quorum q = quorum_of(rows);
  // A leader that reaches no majority steps down soon. A follower may only lack its own links to the others.
  const auto leads = [&](const client::status_row& r) {
    return r.error.empty() && r.role == raft::role::leader && !(q.lost() && r.name == asked);
  };
  if (std::ranges::none_of(rows, leads)) all.push_back(no_leader(rows, q));
  const std::vector<std::string> leaderless = leaderless_groups(rows);
  std::vector<condition> of_groups; // they come last, because the other conditions often cause them
  if (!leaderless.empty()) of_groups.push_back(no_leader_in(leaderless));
  for (const client::status_row& r : rows) {
    if (!r.error.empty()) all.push_back(r.refused ? refused_member(r) : silent_member(r, q));
    for (condition& c : conditions_of_member(with_all_groups(r, rows))) {
      if (is(c, code::split)) return {c}; // the usual advice could destroy one side's data
      if (!is(c, code::group_lagging))
        all.push_back(std::move(c));
      else if (leaderless.empty())
        of_groups.push_back(std::move(c));
    }
  }
  add_replication(all, rows, q);
  add_backlogs(all, rows, q);
  for (const client::status_row& r : rows) add_lag(all, r, rows, q);
  all.insert(all.end(), of_groups.begin(), of_groups.end());
  return all;
}

} // namespace quorumd::health
