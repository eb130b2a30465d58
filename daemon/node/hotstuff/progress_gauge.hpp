#pragma once

#include "coro/clock.hpp"

#include <chrono>
#include <cstdint>

namespace quorumd::node {

/// Measures whether this member votes, and whether its batches commit. An idle cluster shows neither, so the gauge asks
/// for an empty batch as a probe.
class progress_gauge {
 public:
  static constexpr std::chrono::seconds probe_every{10};
  /// A commit takes two votes in a row, so with slower ones it would outlast a client's default timeout.
  static constexpr std::chrono::seconds slow_vote{2};

  struct sample {
    std::uint64_t committed = 0;   ///< blocks
    std::uint64_t own_applied = 0; ///< the sequence number of this member's last applied batch
    coro::duration vote_wait{};    ///< how long a vote has waited for the disk
    bool own_waits = false;        ///< a batch of this member is in flight
    bool owes_vote = false;        ///< it may vote, and its last vote is older than the last committed block
  };

  /// Shorter waits than `limit` do not count.
  progress_gauge(coro::duration limit, coro::time_point now)
      : limit_(limit)
      , now_(now)
      , committed_at_(now)
      , served_at_(now)
      , voted_at_(now) {}

  /// Called a few times a second.
  void observe(const sample& s, coro::time_point now) {
    now_ = now;
    if (s.committed != last_.committed) committed_at_ = now;
    if (!s.own_waits || !last_.own_waits || s.own_applied != last_.own_applied) served_at_ = now;
    if (!s.owes_vote || !last_.owes_vote) voted_at_ = now;
    if (s.vote_wait >= slow_vote) slow_until_ = now + probe_every + slow_vote + limit_;
    last_ = s;
  }

  /// How long this member's batches have made no progress; 0 below the limit.
  [[nodiscard]] coro::duration stall() const {
    return now_ - served_at_ < limit_ ? coro::duration() : now_ - served_at_;
  }
  [[nodiscard]] bool misses_votes() const { return now_ - voted_at_ >= limit_; }
  /// A slow vote counts until the next probe could have shown another one.
  [[nodiscard]] bool votes_slowly() const { return now_ < slow_until_; }
  /// Each member has another `delay`, so that one probe serves all. A member that has just caught up probes sooner,
  /// because it needs a block to vote for.
  [[nodiscard]] bool wants_probe(std::uint64_t committed, coro::duration delay) const {
    return committed == last_.committed &&
           now_ - committed_at_ >= (last_.owes_vote && !misses_votes() ? limit_ / 4 : probe_every + delay);
  }

 private:
  const coro::duration limit_;
  sample last_;
  coro::time_point now_;
  coro::time_point committed_at_;
  coro::time_point served_at_;
  coro::time_point voted_at_;
  coro::time_point slow_until_;
};

} // namespace quorumd::node
