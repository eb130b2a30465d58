#include "daemon/node/control/leaders/leader_gathering.hpp"

#include "wire/peer_message.hpp"
#include "wire/request_error.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {
constexpr auto gathering_time = std::chrono::minutes(1);
constexpr auto gathering_wait_max = std::chrono::seconds(3);
} // namespace

member_receiver leader_gathering::after_transfer(coro::time_point deadline, member_receiver done) {
  return [this, deadline, done = std::move(done)](const member_answer& a) {
    if (a.error != wire::request_errc::none || board_.members()->groups.count <= 1) return done(a);
    begin();
    for (const auto& [id, p] : peers_)
      if (p.up && !p.refused) transport_.send(id, wire::status_query{.id = announcement, .group = wire::first_group});
    const coro::time_point now = loop_.now();
    // The answer must reach the client before its deadline.
    held_.push_back({done, a, std::min<coro::time_point>(now + gathering_wait_max, now + (deadline - now) / 2)});
  };
}

void leader_gathering::begin() {
  ends_ = loop_.now() + gathering_time;
  board_.post_gathering(true);
}

void leader_gathering::maintain() {
  if (loop_.now() >= ends_) board_.post_gathering(false);
  if (held_.empty()) return;
  const node_id first = board_.first_leader();
  const bool have_gathered =
      std::ranges::all_of(board_.groups(), [&](const auto& g) { return g.second.leader == first; });
  for (held_answer& h : std::exchange(held_, {})) {
    if (have_gathered || loop_.now() >= h.until)
      h.done(h.answer);
    else
      held_.push_back(std::move(h));
  }
}

void leader_gathering::end() {
  for (const held_answer& h : std::exchange(held_, {})) h.done(h.answer);
}

} // namespace quorumd::node
