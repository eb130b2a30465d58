#pragma once

#include "daemon/kv/base_table.hpp"
#include "daemon/kv/key_tree.hpp"
#include "daemon/kv/record.hpp"
#include "daemon/slabs/page_heap.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

namespace quorumd::kv {

class store;

/// One store's part of a pass over its page_heap. It walks the keys in slices, and replaces the records, versions and
/// leaves in closed pages by copies. A reading that has paused may have views of an original, which then stays until
/// that reading has ended. Only the store uses it, and only between two commands.
class page_mover {
 public:
  page_mover(store& s, page_heap::pass p);

  /// Visits about so many objects. A copy counts once more for each KiB. False: it only waits for readings.
  bool step(std::size_t visits_max);
  [[nodiscard]] bool is_done() const { return has_walked_ && originals_.empty(); }
  /// The store calls this before it destroys a version.
  void forget(const version& v) { bases_.forget(v); }

 private:
  /// A replaced record or version.
  struct original {
    std::uint64_t last_reading; ///< later readings cannot have seen it
    record::owner key;
    version::owner value;
  };

  void walk();
  /// False: the slice has ended before the last version.
  [[nodiscard]] bool move_versions(record& r);
  void move_version(record& r, std::size_t i);
  void move_record(key_tree::iterator at);
  void retire(record::owner key, version::owner value);
  [[nodiscard]] bool free_oldest_original();
  void spend(std::size_t visits) { visits_left_ -= std::min(visits, visits_left_); }

  store& store_;
  const page_heap::pass pass_;
  std::string key_; ///< the next key to visit,
  revision after_;  ///< and only its versions above this revision
  bool has_walked_ = false;
  std::size_t visits_left_ = 0; ///< in this slice
  base_table bases_;            ///< the copies of bases, which their other users will share
  std::deque<original> originals_;
};

} // namespace quorumd::kv
