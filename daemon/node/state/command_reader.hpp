#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/store.hpp"
#include "wire/codec_error.hpp"

#include <cstddef>
#include <deque>
#include <vector>

namespace quorumd::node {

/// Decodes the commands of committed entries a few at a time, and tells the store which keys they will write. Belongs
/// to the group's loop.
class command_reader {
 public:
  /// The command of the first entry, which must be of that kind. Call it once for each such entry, in order. The
  /// command has views of the entry.
  [[nodiscard]] wire::decoded<kv::logged_command> next(const std::deque<entry>& waiting, const kv::store& store);
  /// The waiting entries were dropped.
  void clear() {
    ahead_.clear();
    taken_ = 0;
  }

 private:
  void read_ahead(const std::deque<entry>& waiting, const kv::store& store);

  std::vector<wire::decoded<kv::logged_command>> ahead_;
  std::size_t taken_ = 0;
};

} // namespace quorumd::node
