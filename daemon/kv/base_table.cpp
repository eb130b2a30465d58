#include "daemon/kv/base_table.hpp"

namespace quorumd::kv {

version::owner base_table::make(const version_parts& parts, std::uint64_t hash, std::string_view base) {
  if (last_ == nullptr || last_->stored() != base) {
    const auto known = bases_.find(base);
    last_ = known == bases_.end() ? nullptr : known->second;
  }
  if (last_ != nullptr) return version::make(parts, hash, *last_);
  const version::owner copy = version::make({.value = base}, 0); // its first user keeps it alive
  last_ = bases_[copy->stored()] = copy.get();
  return version::make(parts, hash, *copy);
}

void base_table::forget(const version& v) {
  if (!v.is_packed() || v.uses().versions != 1) return;
  bases_.erase(v.base().stored());
  last_ = nullptr;
}

} // namespace quorumd::kv
