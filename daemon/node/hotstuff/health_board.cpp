#include "daemon/node/hotstuff/health_board.hpp"

#include "daemon/node/hotstuff/progress_gauge.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace quorumd::node {
namespace {

client::voter_state state_in(const client::status_row& row, log_index expected) {
  using enum client::voter_state;
  if (!row.accepting) return full_disk;
  if (row.votes == slow_disk || std::chrono::seconds(row.log_backlog_s) >= progress_gauge::slow_vote) return slow_disk;
  if (!row.term) return no_state;
  if (row.applied < expected || row.loading) return lagging;
  if (row.votes == not_voting) return not_voting;
  return row.votes == timed_out ? timed_out : sound;
}

} // namespace

void health_board::applied(log_index index, coro::time_point now) {
  for (; !recent_.empty() && now - recent_.front().first >= limit_; recent_.pop_front())
    expected_ = recent_.front().second;
  recent_.emplace_back(now, index);
}

void health_board::heard(node_id from, const client::status_row& row) {
  word& w = words_[from];
  w = {
      .state = state_in(row, expected_), .unreached = row.unreached, .missed_since = {}, .was_prompt = !w.missed_since};
}

void health_board::missed(node_id id, coro::time_point now) {
  if (word& w = words_[id]; !w.missed_since) w.missed_since = now;
}

void health_board::was_in_time(node_id id) {
  if (const auto found = words_.find(id); found != words_.end()) found->second.was_prompt = true;
}

void health_board::judge(std::span<client::seat_row> seats, const client::status_row& own, coro::time_point now) const {
  for (client::seat_row& s : seats) {
    if (s.id == own.id) s.state = state_in(own, {});
    const auto found = words_.find(s.id);
    if (found == words_.end() || !s.connected) continue;
    const word& w = found->second;
    const bool is_silent = w.missed_since && (w.was_prompt || now - *w.missed_since >= limit_);
    // A member stops reading when its disk takes nothing more. Its last word then names the cause.
    s.state = is_silent && !client::is_fault(w.state) ? client::voter_state::silent : w.state;
  }
  mark_cuts(seats);
}

/// The sound voters to which a sound member has no stream.
std::vector<const client::seat_row*> health_board::cut_off_from(const client::seat_row& s,
                                                                std::span<const client::seat_row> seats) const {
  std::vector<const client::seat_row*> all;
  const auto found = words_.find(s.id);
  if (found == words_.end() || s.is_faulty()) return all;
  for (const client::seat_row& other : seats)
    if (other.id != s.id && other.weight != 0 && !other.is_faulty() &&
        std::ranges::count(found->second.unreached, other.id) != 0)
      all.push_back(&other);
  return all;
}

/// Takes members out until the others all reach each other: first those with the most cuts, then the lighter ones.
void health_board::mark_cuts(std::span<client::seat_row> seats) const {
  const auto rank = [&](const client::seat_row& s) { return std::pair(cut_off_from(s, seats).size(), ~s.weight); };
  for (std::size_t left = seats.size(); left != 0; --left) {
    client::seat_row& worst = *std::ranges::max_element(seats, {}, rank);
    const auto others = cut_off_from(worst, seats);
    if (others.empty()) return;
    worst.state = client::voter_state::partitioned;
    worst.cut_from = others.front()->id;
  }
}

} // namespace quorumd::node
