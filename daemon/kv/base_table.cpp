#include "daemon/kv/base_table.hpp"

#include <utility>

namespace quorumd::kv {

version::owner base_table::make(const version_parts& parts, std::uint64_t hash, std::string_view base) {
  if (last_ == nullptr || last_->stored() != base) {
    const auto known = bases_.find(base);
    last_ = known == bases_.end() ? nullptr : *known;
  }
  if (last_ != nullptr) return version::make(parts, hash, *last_);
  // A version that equals its base becomes that base. Otherwise the base is no version of any key.
  version_parts whole = parts.value.empty() ? parts : version_parts();
  whole.value = base;
  version::owner copy = version::make(whole, hash);
  copy->uses().is_shared = 1;
  last_ = *bases_.insert(copy.get()).first;
  return parts.value.empty() ? std::move(copy) : version::make(parts, hash, *copy);
}

void base_table::forget(const version& v) {
  if (!v.has_shared_base() || v.uses().versions != 1) return;
  bases_.erase(v.base().stored());
  last_ = nullptr;
}

} // namespace quorumd::kv
