#include "daemon/node/group/status_collector.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

/// A round that misses an answer lasts half a second, so these cover every answer that a round may wait for.
constexpr std::size_t remembered_rounds = 8;

/// The figures of a further group are a moment old, so only those of a replica that does not keep up count.
void add_lag_of_groups(std::vector<client::status_row>& rows) {
  std::array<log_index, wire::groups_max> commit{};
  for (const client::status_row& r : rows)
    for (std::size_t i = 0; i != r.further.size(); ++i) commit[i] = std::max(commit[i], r.further[i].commit);
  for (client::status_row& r : rows)
    for (std::size_t i = 0; i != r.further.size(); ++i)
      if (!r.further[i].ready) r.lag += commit[i] - std::min(commit[i], r.further[i].applied);
}

void explain_absence(client::status_row& row, const wire::absence& a) {
  row.refused = a.why != wire::absence::cause::silent;
  row.error = row.refused ? std::format("refused, because {}", a.reason)
                          : std::format("unreachable at {}{}", row.address, a.reason.empty() ? "" : ": " + a.reason);
  if (a.why == wire::absence::cause::split) row.split = a.reason;
}

} // namespace

void status_collector::asked_by(node_id from, const wire::status_query& m) const {
  seams_.transport.send(from, wire::status_answer{.id = m.id, .row = client::encode_status(seams_.source.own_row())});
}

void status_collector::collect(coro::time_point now, status_receiver r) {
  waiting_.push_back(std::move(r));
  if (!is_open_) begin(now);
}

void status_collector::learn_time(std::uint64_t own_ms, coro::time_point now) {
  if (calendar(own_ms, now).earliest_ms != 0) return;
  calendar_waits_until_ = now;
  begin(now);
}

/// A distant member gets the time that it needs. One that hangs must not use up a client's time limit.
std::chrono::milliseconds status_collector::answer_timeout() const {
  constexpr std::chrono::milliseconds least(500);
  constexpr std::chrono::milliseconds most(2000);
  coro::duration slowest{};
  for (const auto& [id, answer] : answers_) slowest = std::max(slowest, answer.took);
  return std::clamp(std::chrono::ceil<std::chrono::milliseconds>(slowest * 3 / 2), least, most);
}

/// Begins a round for everybody who waits.
void status_collector::begin(coro::time_point now) {
  for (status_receiver& r : waiting_) asking_.push_back(std::move(r));
  waiting_.clear();
  is_open_ = true;
  open_ = {};
  collection& c = open_;
  c.id = next_id_++;
  c.began = now;
  beginnings_[c.id] = now;
  if (beginnings_.size() > remembered_rounds) beginnings_.erase(beginnings_.begin());
  const roster& members = seams_.source.listed();
  const auto is_gone = [&](node_id id) { return !members.records.contains(id) || !seams_.transport.connected(id); };
  clocks_.forget_if(is_gone);
  std::erase_if(answers_, [&](const auto& t) { return is_gone(t.first); });
  const std::chrono::milliseconds timeout = answer_timeout();
  c.deadline = now + timeout;
  wire::absence_map absent = seams_.transport.absent();
  for (const auto& [id, m] : members.records) {
    const bool learner = !raft::is_voter(members.members, id);
    if (id == seams_.self) {
      c.rows.push_back(seams_.source.own_row());
      c.calendar_ms = c.rows.back().calendar_ms;
      c.rows.back().learner = learner;
      continue;
    }
    client::status_row row{
        .id = id, .name = m.name, .address = m.address, .witness = m.witness, .learner = learner, .error = {}};
    if (seams_.transport.connected(id)) {
      row.error = std::format("no answer within {}.{} s", timeout.count() / 1000, timeout.count() % 1000 / 100);
      seams_.transport.send(id, wire::status_query{.id = c.id, .group = seams_.group});
      ++c.missing;
    } else {
      explain_absence(row, absent[id]);
    }
    c.rows.push_back(std::move(row));
  }
  // Clients may begin rounds faster than distant members answer.
  if (now >= calendar_waits_until_ || calendar(c.calendar_ms, now).earliest_ms != 0) {
    calendar_.begin_round(c.calendar_ms, now);
    calendar_round_ = c.id;
    calendar_waits_until_ = c.missing == 0 ? now : now + std::chrono::milliseconds(calendar_bounds::doubt_ms_max);
  }
  std::sort(c.rows.begin(), c.rows.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  if (c.missing == 0) finish(now);
}

void status_collector::answered(coro::time_point now, node_id from, std::uint64_t question,
                                wire::decoded<client::status_row> answer) {
  if (open_.id == 0) return;
  if (const auto round = beginnings_.find(question); round != beginnings_.end())
    answers_[from] = {now - round->second, now};
  if (answer.has_value() && question == calendar_round_) calendar_.answered(from, answer->calendar_ms, now);
  if (open_.id != question) return;
  // Over a long distance, every answer comes after its round.
  if (answer.has_value() && answer->calendar_ms != 0) clocks_.measured(from, answer->calendar_ms, open_.began, now);
  if (!is_open_) return;
  const auto row = std::find_if(open_.rows.begin(), open_.rows.end(), [&](const auto& r) { return r.id == from; });
  if (row == open_.rows.end() || row->error.empty()) return;
  if (answer.has_value()) {
    answer->learner = row->learner;
    *row = std::move(*answer);
    row->error.clear();
    row->assessed.reset();
  } else {
    row->error = std::format("its answer cannot be read: {}", answer.error().what());
  }
  row->id = from;
  if (--open_.missing == 0) finish(now);
}

calendar_bounds status_collector::calendar(std::uint64_t own_ms, coro::time_point now) const {
  const roster& all = seams_.source.listed();
  const auto is_other_voter = [&](const auto& m) {
    return m.first != seams_.self && raft::is_voter(all.members, m.first);
  };
  const calendar_bounds found = calendar_.bounds(own_ms, now);
  // A single voter works without its learners, so it neither waits for their clocks nor lets them make its time
  // unknown.
  const bool is_alone =
      all.records.size() == 1 || (found.latest_ms - found.earliest_ms > calendar_bounds::doubt_ms_max &&
                                  std::ranges::none_of(all.records, is_other_voter));
  return is_alone ? calendar_bounds{own_ms, own_ms} : found;
}

void status_collector::expire(coro::time_point now) {
  while (is_open_ && open_.deadline <= now) finish(now);
}

void status_collector::end() {
  if (!is_open_) return;
  for (status_receiver& r : waiting_) asking_.push_back(std::move(r));
  waiting_.clear();
  finish(open_.deadline);
}

void status_collector::finish(coro::time_point now) {
  std::vector<client::status_row> rows = std::move(open_.rows);
  calendar_.end_round();
  is_time_disputed_ = calendar(open_.calendar_ms, open_.began).is_disputed;
  is_open_ = false;
  // A member that was silent for a whole round may hang. If it is only distant, its answer still comes.
  std::erase_if(answers_, [this](const auto& a) { return a.second.at <= open_.began; });
  log_index commit;
  for (const client::status_row& r : rows) commit = std::max(commit, r.commit);
  for (client::status_row& r : rows)
    if (r.error.empty()) r.lag = commit - std::min(commit, r.applied);
  add_lag_of_groups(rows);
  // A removed member has no row of its own.
  auto skews = clocks_.from_median(seams_.self, open_.calendar_ms, open_.began);
  for (client::status_row& r : rows) r.clock_skew_ms = open_.calendar_ms != 0 ? skews[r.id] : 0;
  std::vector<status_receiver> asked;
  asked.swap(asking_);
  for (const status_receiver& r : asked) r(rows);
  if (!waiting_.empty() && !is_open_) begin(now);
}

} // namespace quorumd::node
