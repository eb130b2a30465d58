#include "daemon/kv/base_table.hpp"

#include <utility>

namespace quorumd::kv {

version::owner base_table::make(const version_parts& parts, std::uint64_t hash, std::string_view base) {
  if (last_ == nullptr || last_->stored() != base) {
    const auto known = bases_.find(base);
    last_ = known == bases_.end() ? nullptr : *known;
  }
  if (last_ != nullptr) return version::make(pages_, parts, hash, *last_);
  // A version that equals its base becomes that base. Otherwise the base is no version of any key.
  version_parts whole = parts.value.empty() ? parts : version_parts();
  whole.value = base;
  version::owner made = version::make(pages_, whole, hash);
  made->uses().is_shared = 1;
  last_ = *bases_.insert(made.get()).first;
  return parts.value.empty() ? std::move(made) : version::make(pages_, parts, hash, *made);
}

version::owner base_table::copy(std::string_view key, const version& v) {
  return v.has_shared_base() ? make(v.parts(v.delta()), v.hash(key), v.base().stored())
                             : version::make(pages_, v.parts(v.stored()), v.hash(key));
}

void base_table::forget(const version& v) {
  if (!v.has_shared_base() || v.uses().versions != 1) return;
  bases_.erase(v.base().stored());
  last_ = nullptr;
}

} // namespace quorumd::kv
