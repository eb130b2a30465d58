#include "daemon/kv/spared_versions.hpp"

#include "daemon/kv/change_log.hpp"

#include <utility>

namespace quorumd::kv {

namespace {

std::uint64_t spared_bytes_of(std::string_view key, const version& v) {
  return key.size() + v.value().size() + record_overhead;
}

} // namespace

void spared_versions::add(std::string_view key, const version& v) {
  auto at = records_.find(key);
  if (at == records_.end()) {
    record::owner made = record::make(key);
    const std::string_view own_key = made->key();
    at = records_.emplace(own_key, std::move(made)).first;
  }
  at->second->push(version::make(v.parts(), v.hash(key)));
  resize(bytes_ + spared_bytes_of(key, v));
}

void spared_versions::drop_below(std::string_view key) {
  std::uint64_t left = bytes_;
  for (auto at = records_.begin(); at != records_.end() && at->first < key; at = records_.erase(at)) {
    const record& r = *at->second;
    for (std::size_t i = 0; i != r.size(); ++i) left -= spared_bytes_of(r.key(), r[i]);
  }
  resize(left);
}

void spared_versions::resize(std::uint64_t bytes) {
  if (meter_ != nullptr) *meter_ += bytes - bytes_;
  bytes_ = bytes;
}

} // namespace quorumd::kv
