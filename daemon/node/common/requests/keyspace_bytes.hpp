#pragma once

#include "daemon/kv/keyspace_id.hpp"

#include <absl/container/flat_hash_map.h>

#include <cstddef>

namespace quorumd::node {

/// The size of some commands.
struct command_bytes {
  std::size_t all = 0;
  std::size_t bulk = 0; ///< the part of bulk

  [[nodiscard]] static command_bytes of(std::size_t bytes, bool is_bulk) { return {bytes, is_bulk ? bytes : 0}; }
  friend command_bytes operator+(command_bytes a, command_bytes b) { return {a.all + b.all, a.bulk + b.bulk}; }
  void operator+=(command_bytes more) { *this = *this + more; }
  void operator-=(command_bytes less) { *this = {all - less.all, bulk - less.bulk}; }
};

/// Counts bytes for each keyspace. A keyspace without bytes takes no memory.
class keyspace_bytes {
 public:
  void add(kv::keyspace_id id, std::size_t bytes) { (id ? others_[id] : default_) += bytes; }
  /// The bytes were added before.
  void remove(kv::keyspace_id id, std::size_t bytes) {
    std::size_t& held = id ? others_[id] : default_;
    held -= bytes;
    if (held == 0 && id) others_.erase(id);
  }
  [[nodiscard]] std::size_t of(kv::keyspace_id id) const {
    if (!id) return default_;
    const auto found = others_.find(id);
    return found == others_.end() ? 0 : found->second;
  }

 private:
  std::size_t default_ = 0;
  absl::flat_hash_map<kv::keyspace_id, std::size_t> others_; ///< never iterated
};

} // namespace quorumd::node
