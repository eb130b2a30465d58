#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"
#include "daemon/node/raft/writes/forward_table.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/peer_message.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <utility>

namespace quorumd::node {

/// Holds the leader's answers to forwarded writes until this node has applied those writes. So a client finds its write
/// here, too, with a stale read or a watch. If this node lags far, the answer leaves after a while anyway.
class held_answers {
 public:
  using tell = std::function<void(const forward_table::record&, const wire::forward_reply&)>;

  explicit held_answers(tell t)
      : tell_(std::move(t)) {}

  /// Holds the answer until its keyspace has applied `r.applied`, or until that time.
  void hold(const forward_table::record& of, wire::forward_reply r, coro::time_point until) {
    answers_.push_back({of, std::move(r), until});
  }
  /// The state has moved.
  void applied(const apply_queues& state) {
    for (auto at = behind_.begin(); at != behind_.end();) {
      answers& own = at->second;
      while (!own.empty() && has_applied(state, own.front().of.keyspace, own.front().reply.applied)) tell_first(own);
      at = own.empty() ? behind_.erase(at) : std::next(at);
    }
    while (!answers_.empty() && answers_.front().reply.applied <= state.reached()) {
      if (has_applied(state, answers_.front().of.keyspace, answers_.front().reply.applied)) {
        tell_first(answers_);
        continue;
      }
      behind_[answers_.front().of.keyspace].push_back(std::move(answers_.front()));
      answers_.pop_front();
    }
  }
  [[nodiscard]] static bool has_applied(const apply_queues& state, kv::keyspace_id id, log_index index) {
    const applier* const own = state.find(id);
    return index <= (own != nullptr ? own->applied() : state.reached());
  }
  void expire(coro::time_point now) {
    const auto is_due = [&](const answer& a) {
      if (a.until > now) return false;
      tell_(a.of, a.reply);
      return true;
    };
    for (auto& [id, own] : behind_) std::erase_if(own, is_due);
    std::erase_if(answers_, is_due);
  }
  /// Lets all answers go.
  void release() { expire(coro::time_point::max()); }
  [[nodiscard]] std::size_t size() const {
    std::size_t all = answers_.size();
    for (const auto& [id, own] : behind_) all += own.size();
    return all;
  }

 private:
  struct answer {
    forward_table::record of;
    wire::forward_reply reply;
    coro::time_point until;
  };
  using answers = std::deque<answer>;

  void tell_first(answers& of) {
    const answer a = std::move(of.front());
    of.pop_front();
    tell_(a.of, a.reply);
  }

  tell tell_;
  answers answers_;                           ///< in the order of their indexes
  std::map<kv::keyspace_id, answers> behind_; ///< these wait only for the queue of their keyspace
};

} // namespace quorumd::node
