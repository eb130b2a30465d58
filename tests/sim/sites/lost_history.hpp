#pragma once

#include "tests/sim/sites/location.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

namespace quorumd::sim {

/// Saves the disks and a backup of a centre or a site once. Later it takes the cluster back there, several times: it
/// puts the disks back, or restores the backup. A cluster of one is also recovered, or wiped. The disks that
/// it takes out may be the next ones that it puts back, so a history that was left can return.
class lost_history {
 public:
  lost_history(location& l, std::deque<copied_prefix>& copies, prng p)
      : at(l)
      , copies_(copies)
      , random_(p) {}

  /// Chooses the next act, if the cluster is ready for one.
  void strike();
  /// Restores the backup or puts disks back, and mostly sets the present disks aside.
  void swap();
  /// The next act saves the cluster again.
  void discard() {
    backup_.clear();
    disks_.clear();
  }
  /// Call it after every step of the scheduler. True: the cluster has just gone back.
  [[nodiscard]] bool after_step();

  location& at;

 private:
  enum class act : std::uint8_t { none, save, put_back, restore, recover, wipe };

  struct place {
    std::size_t losses = 0; ///< names a history
    revision at;
  };
  using disks = std::vector<std::unique_ptr<testing::memory_files>>;

  [[nodiscard]] disks copy_disks() const;
  void back_up();
  void restore();
  void go_back(act how);

  std::deque<copied_prefix>& copies_;
  prng random_;
  sim_entropy entropy_{random_.fork(1)};
  act awaited_ = act::none;
  bool sets_aside_ = false;
  std::size_t losses_ = 0;
  disks disks_;
  place disks_at_;
  std::vector<std::byte> backup_;
  place backup_at_;
};

} // namespace quorumd::sim
