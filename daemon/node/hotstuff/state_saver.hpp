#pragma once

#include "daemon/node/hotstuff/common_snapshot.hpp"
#include "daemon/node/hotstuff/hotstuff_context.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"

#include <functional>
#include <optional>

namespace quorumd::node {

/// Writes one snapshot at a time while the state goes on, and removes the older ones. Belongs to the group's loop.
class state_saver {
 public:
  struct job {
    storage::snapshot_info info;
    const ledger_state* ledger = nullptr; ///< null for a backup; only begin() reads it
    /// Asked again after each look().
    std::function<bool()> may_publish = [] { return true; };
    std::function<void(const storage::result<kept_snapshot>&)> done;
  };

  state_saver(const hotstuff_context& c, const snapshot_place& place, snapshot_pace& pace)
      : context_(c)
      , place_(place)
      , pace_(pace)
      , changed_(c.loop) {}

  [[nodiscard]] bool busy() const { return busy_; }
  void begin(job j);
  void look() { changed_.set(); }
  /// The store is about to go, or is corrupt. The job ends without a word.
  void abandon();

 private:
  [[nodiscard]] coro::task<void> run(job j);
  [[nodiscard]] coro::task<storage::result<void>> write(storage::snapshot_writer* to, content_digest* sum);

  const hotstuff_context& context_;
  const snapshot_place& place_;
  snapshot_pace& pace_;
  coro::event changed_;
  std::optional<snapshot_source> source_;
  wire::byte_buffer block_;
  bool busy_ = false;
  bool abandoned_ = false;
};

} // namespace quorumd::node
