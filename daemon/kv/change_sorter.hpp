#pragma once

#include "daemon/kv/change_log.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace quorumd::kv {

/// Orders the changes of a snapshot by revision. It sorts short runs and merges them, so no call takes long.
class change_sorter {
 public:
  struct item {
    revision at;
    std::uint32_t sub;
    record* of;
    superseded left_behind;
    std::uint64_t hash;
  };

  /// Add all changes before the first take().
  void add(const item& c);
  [[nodiscard]] bool empty() const { return unsorted_.empty() && heads_.empty(); }
  /// Removes the earliest change, and frees its memory.
  [[nodiscard]] item take();

 private:
  struct head {
    revision at;
    std::uint32_t sub;
    std::deque<item>* run;
  };
  void end_run();
  void push_head(std::deque<item>& run);

  std::vector<item> unsorted_;
  std::deque<std::deque<item>> runs_;
  std::vector<head> heads_; ///< a heap with the first change of each run
};

} // namespace quorumd::kv
