#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/replication/delta.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

namespace quorumd::replication {

/// The next task of an engine's driver. After a failure the driver calls restart().
enum class step : std::uint8_t {
  resume, ///< check the copy's checkpoint against the source, and call resume()
  resync, ///< find the differences to one revision of the source, call resynced(), and write. It may take many steps
  follow, ///< watch the source after position(), and call changes_of() and received()
  write,  ///< send take() as a checkpointed_write(), and call written()
};

/// The treatment of a revision that is too large for one transaction.
enum class oversized : std::uint8_t {
  resync, ///< the source can tell its net changes in pages
  write,  ///< the revision is a batch of its own, which the driver splits
};

/// Keeps a copy of a source, for mirrors, links and standbys. It decides each step and does no I/O, so its driver may
/// block or be a coroutine. Each batch takes the copy to a state that the source really had. `Time` is a reading of the
/// driver's clock. `Changes` holds those of one or more revisions, and has size(), bytes() and add() as a delta has.
template <class Time, class Changes = delta>
class engine {
 public:
  struct batch {
    Changes changes;
    revision at;               ///< the copy shows this revision of the source afterwards
    std::optional<Time> as_of; ///< the copy has every write from before this time. Nothing: the last time stays
  };

  explicit engine(oversized o)
      : oversized_(o) {}

  /// Unless the driver `may_watch`, a copy that lags is resynchronized.
  [[nodiscard]] step next(const delta_limits& limits, bool may_watch = true) {
    if (phase_ != step::follow) return phase_;
    const bool is_stuck = !gather(limits);
    if (gathered_ != 0) return step::write;
    const bool lags = sightings_.upper_bound(position_) != sightings_.end();
    if (is_stuck || needs_resync_ || (lags && !may_watch)) return enter(step::resync);
    return renews_ && time_reached() ? step::write : step::follow;
  }

  /// Drops all unwritten changes, because the checkpoint is in doubt.
  void restart() { enter(step::resume); }
  [[nodiscard]] bool has_resumed() const { return phase_ != step::resume; }
  void resume(revision checkpoint, bool is_whole) {
    enter(is_whole ? step::follow : step::resync);
    position_ = checkpoint;
    renews_ = false;
  }
  /// The source's revision that a whole copy shows with the next batch. It may be ahead of the checkpoint.
  [[nodiscard]] revision position() const { return position_; }

  /// A watch cannot bring the next changes, or the copy is wrong. The request outlasts restarts.
  void request_resync() { needs_resync_ = true; }
  [[nodiscard]] bool needs_resync() const { return needs_resync_; }
  /// The changes that are still unwritten take the copy to that revision.
  void resynced(Changes rest, revision at) {
    staged_ = std::move(rest);
    position_ = at;
  }

  /// The driver adds a watch's events here. They wait until received() covers their revision.
  [[nodiscard]] Changes& changes_of(revision r) { return pending_[r]; }
  /// The watch has sent all events up to that revision. Progress alone causes no write: a checkpoint raises the
  /// target's revision, so two opposite copies would never rest.
  void received(revision through) { received_ = through; }
  /// The source has the same keys at that revision as at position(). Events in between are dropped.
  void skip_to(revision same) { position_ = std::max(position_, same); }
  [[nodiscard]] bool has_pending() const { return !pending_.empty(); }

  /// Merges complete revisions into the next batch. Returns false if one does not fit.
  [[nodiscard]] bool gather(const delta_limits& limits) {
    pending_.erase(pending_.begin(), pending_.upper_bound(position_));
    for (auto r = pending_.begin(); r != pending_.end() && r->first <= received_; r = pending_.erase(r)) {
      const bool fits = gathered_ != gathered_max &&
                        limits.fits(staged_.size() + r->second.size(), staged_.bytes() + r->second.bytes());
      if (!fits && (gathered_ != 0 || oversized_ == oversized::resync)) return false;
      staged_.add(std::move(r->second));
      position_ = r->first;
      ++gathered_;
    }
    if (pending_.empty()) skip_to(received_);
    return true;
  }
  [[nodiscard]] batch take() { return {std::exchange(staged_, {}), position_, time_reached()}; }
  void written() {
    if (std::exchange(phase_, step::follow) == step::resync) needs_resync_ = false;
    gathered_ = 0;
    if (const auto time = time_reached()) as_of_ = time;
    sightings_.erase(sightings_.begin(), sightings_.upper_bound(position_));
    renews_ = renews_ && !sightings_.empty();
  }

  /// The source's revision, read after that time. The first batch that reaches the revision gets the time.
  void sighted(revision latest, Time before) {
    forget_sightings(latest); // later ones are from before a restore
    if (sightings_.size() == sightings_max) sightings_.erase(std::prev(sightings_.end()));
    sightings_.emplace(latest, std::move(before));
  }
  void forget_sightings(revision from = {}) { sightings_.erase(sightings_.lower_bound(from), sightings_.end()); }
  /// Writes the times of the sightings so far even if no key changes.
  void renew() { renews_ = true; }
  /// The time of the oldest sighting that no checkpoint has reached, or null.
  [[nodiscard]] const Time* awaited() const { return sightings_.empty() ? nullptr : &sightings_.begin()->second; }
  /// The last time that this engine wrote.
  [[nodiscard]] const std::optional<Time>& as_of() const { return as_of_; }

 private:
  /// Changes of the same few keys would never fill a batch.
  static constexpr std::size_t gathered_max = 10'000;
  /// A dropped sighting only makes the copy seem older.
  static constexpr std::size_t sightings_max = 4096;

  step enter(step phase) {
    pending_.clear();
    received_ = {};
    staged_ = {};
    gathered_ = 0;
    return phase_ = phase;
  }
  [[nodiscard]] std::optional<Time> time_reached() const {
    const auto later = sightings_.upper_bound(position_);
    return later == sightings_.begin() ? std::nullopt : std::optional(std::prev(later)->second);
  }

  const oversized oversized_;
  step phase_ = step::resume; ///< never `write`
  bool needs_resync_ = false;
  revision position_;

  std::map<revision, Changes> pending_;
  revision received_;
  Changes staged_;
  std::size_t gathered_ = 0; ///< revisions in staged_

  std::map<revision, Time> sightings_;
  bool renews_ = false;
  std::optional<Time> as_of_;
};

} // namespace quorumd::replication
