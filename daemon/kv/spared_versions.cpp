#include "daemon/kv/spared_versions.hpp"

#include "daemon/kv/change_log.hpp"
#include "daemon/kv/packing_meter.hpp"

#include <utility>

namespace quorumd::kv {

namespace {

/// A base counts with its only user.
std::uint64_t spared_bytes_of(std::string_view key, const version& v) {
  const bool has_base_alone = !v.has_shared_base() || v.uses().versions == 1;
  return key.size() + delta_memory_bytes(v) + (has_base_alone ? v.base().size() : 0) + record_overhead;
}

} // namespace

void spared_versions::add(std::string_view key, const version& v) {
  auto at = records_.find(key);
  if (at == records_.end()) {
    record::owner made = record::make(pages_, key);
    const std::string_view own_key = made->key();
    at = records_.emplace(own_key, std::move(made)).first;
  }
  at->second->push(bases_.copy(key, v));
  resize(bytes_ + spared_bytes_of(key, at->second->newest()));
}

void spared_versions::drop_below(std::string_view key) {
  std::uint64_t left = bytes_;
  for (auto at = records_.begin(); at != records_.end() && at->first < key; at = records_.erase(at)) {
    for (record& r = *at->second; r.size() != 0; r.pop_newest()) {
      left -= spared_bytes_of(r.key(), r.newest());
      bases_.forget(r.newest());
    }
  }
  resize(left);
}

void spared_versions::resize(std::uint64_t bytes) {
  if (meter_ != nullptr) *meter_ += bytes - bytes_;
  bytes_ = bytes;
}

} // namespace quorumd::kv
