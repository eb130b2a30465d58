#include "daemon/node/raft/writes/time_stamps.hpp"

#include "daemon/kv/codec/command_codec.hpp"

namespace quorumd::node {

void time_stamps::stamp(std::span<proposal> commands) {
  const std::uint64_t own_ms = loop_.calendar_ms();
  if ((own_ms + correction_ms_) / 1000 != second_ || core_.hard().term != term_) {
    const calendar_bounds time = cluster_.calendar(own_ms);
    is_disputed_ = time.is_disputed;
    correction_ms_ = time.likely_ms - own_ms;
    second_ = (own_ms + correction_ms_) / 1000;
    term_ = core_.hard().term;
    stamped_.clear();
  }
  for (proposal& p : commands) {
    const std::span<const std::byte> payload = std::as_const(p).payload();
    // A leader that failed to propose the command may have left a stale stamp.
    if (stamped_.insert(kv::keyspace_of(payload)).second || kv::time_of(payload) != 0)
      p = kv::with_time(arena_, payload, is_disputed_ ? kv::undated : static_cast<kv::unix_seconds>(second_));
  }
}

} // namespace quorumd::node
