#pragma once

#include "consensus/types/chunk.hpp"
#include "consensus/types/invariant.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>

namespace quorumd::raft {

/// The memory that some references to chunks keep alive. Each chunk counts once, with its whole size. The caller holds
/// the references.
class chunk_tally {
 public:
  void add(const chunk_ref& c) {
    if (references_[c.data()]++ == 0) bytes_ += c.size();
  }
  void remove(const chunk_ref& c) {
    const auto it = references_.find(c.data());
    QUORUMD_INVARIANT(it != references_.end(), "only a reference that was added is removed");
    if (--it->second != 0) return;
    references_.erase(it);
    bytes_ -= c.size();
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  boost::unordered_flat_map<const std::byte*, std::size_t> references_;
  std::size_t bytes_ = 0;
};

} // namespace quorumd::raft
