#include "daemon/replication/delta.hpp"

#include <algorithm>
#include <variant>

namespace quorumd::replication {
namespace {

/// Changes go into so many nested transactions of so many each, because each list may have only a few operations.
std::size_t width_for(std::size_t changes) {
  std::size_t width = 1;
  while (width * width < changes) ++width;
  return width;
}

kv::operation operation_for(std::string_view key, const change& c) {
  if (c.what == change::kind::erase) return {kv::delete_range{.key = key, .range_end = c.text}};
  const lease_id lease(static_cast<std::uint64_t>(c.lease));
  return {kv::put{.key = key, .value = c.text, .lease = lease, .ignore_value = c.what == change::kind::attach}};
}

} // namespace

kv::txn checkpointed_write(const delta& d, std::string_view checkpoint_key, const std::optional<std::string>& before,
                           std::string_view after) {
  kv::txn t;
  t.compares.push_back({.key = checkpoint_key, .range_end = {}, .value = {}});
  if (before) { // compares the text, because a restored target uses its revisions a second time
    t.compares.back().target = kv::compare_target::value;
    t.compares.back().value = *before;
  }
  const std::size_t width = width_for(d.size());
  for (std::size_t n = 0; const auto& [key, c] : d.changes()) {
    if (n++ % width == 0) t.success.push_back({kv::txn()});
    std::get<kv::txn>(t.success.back().what).success.push_back(operation_for(key, c));
  }
  t.success.push_back({kv::put{.key = checkpoint_key, .value = after, .lease = {}}});
  t.failure.push_back({kv::range_request{.key = checkpoint_key, .range_end = {}}});
  return t;
}

bool delta_limits::fits(std::size_t changes, std::size_t bytes) const {
  const std::size_t encoded = checkpoint_bytes + bytes + changes * change_bytes;
  return changes <= 1 || (changes <= changes_max && encoded <= bytes_max);
}

bool delta_limits::lower(excess of, std::size_t changes, std::size_t bytes) {
  if (changes <= 1) return false;
  do {
    if (of == excess::operations)
      changes_max = changes / 2;
    else
      bytes_max = std::min(kv::request_bytes_max, bytes_max / 2);
  } while (fits(changes, bytes));
  return true;
}

} // namespace quorumd::replication
