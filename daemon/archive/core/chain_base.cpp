#include "daemon/archive/core/chain_base.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>

namespace quorumd::archive {

bool chain_base::is_due(const log_tail& tail, std::chrono::milliseconds every) const {
  // A snapshot is due early after this much log and twice its own size, which bounds the time of a replay.
  constexpr std::uint64_t logged_bytes_least = std::uint64_t{512} * 1024 * 1024;
  if (unsealed_) return false;
  if (!sealed_ || stored_.setbacks != tail.setbacks() || recipients_ != own_recipients_) return true;
  const bool is_old = tail.stored().at_ms >= sealed_->at_ms + static_cast<std::uint64_t>(every.count());
  const bool is_far = logged_bytes_ - stored_.logged_bytes > std::max(logged_bytes_least, 2 * snapshot_bytes_);
  return sealed_->from != tail.stored().point && (is_old || is_far);
}

object_name chain_base::begin(const log_tail& tail, point_id id, bool is_encrypted) {
  QUORUMD_INVARIANT(!unsealed_, "a snapshot is sealed before the next one begins");
  const object_name snapshot{.at_ms = tail.stored().at_ms,
                             .from = tail.stored().point,
                             .id = id,
                             .is = object_name::kind::snapshot,
                             .is_encrypted = is_encrypted};
  attempt_.emplace(snapshot, beginning{tail.stored(), tail.setbacks(), logged_bytes_});
  return snapshot;
}

void chain_base::stored(std::uint64_t bytes) {
  QUORUMD_INVARIANT(attempt_.has_value(), "a snapshot is begun before it is stored");
  unsealed_ = attempt_->first;
  stored_ = std::move(attempt_->second);
  attempt_.reset();
  snapshot_bytes_ = bytes;
}

object_name chain_base::seal(std::uint64_t latest_ms) const {
  QUORUMD_INVARIANT(unsealed_.has_value(), "only a stored snapshot gets a seal");
  return {.at_ms = latest_ms, .from = unsealed_->from, .id = unsealed_->id, .is = object_name::kind::seal};
}

void chain_base::seal_stored() {
  QUORUMD_INVARIANT(unsealed_.has_value(), "only a stored snapshot gets a seal");
  sealed_ = std::exchange(unsealed_, std::nullopt);
  recipients_ = own_recipients_;
}

} // namespace quorumd::archive
