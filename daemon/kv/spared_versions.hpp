#pragma once

#include "daemon/kv/base_table.hpp"
#include "daemon/kv/record.hpp"

#include <absl/container/btree_map.h>
#include <atomic>
#include <cstdint>
#include <string_view>

namespace quorumd::kv {

/// Sums the memory of several spared_versions, which may belong to different loops.
using spared_meter = std::atomic<std::uint64_t>;

/// Copies of the versions that compaction has freed, and that a snapshot has yet to write.
class spared_versions {
 public:
  /// By key.
  using records = absl::btree_map<std::string_view, record::owner>;

  /// The meter may be null. Otherwise it must outlive this object.
  spared_versions(page_heap& pages, spared_meter* meter)
      : pages_(pages)
      , meter_(meter)
      , bases_(pages) {}
  spared_versions(const spared_versions&) = delete;
  spared_versions& operator=(const spared_versions&) = delete;
  ~spared_versions() { resize(0); }

  /// The versions of a key must come oldest first.
  void add(std::string_view key, const version& v);
  /// Frees the versions of all lower keys.
  void drop_below(std::string_view key);

  [[nodiscard]] const records& all() const { return records_; }
  /// The approximate memory of the copies.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  void resize(std::uint64_t bytes);

  page_heap& pages_;
  spared_meter* const meter_;
  records records_;
  base_table bases_;
  std::uint64_t bytes_ = 0;
};

} // namespace quorumd::kv
