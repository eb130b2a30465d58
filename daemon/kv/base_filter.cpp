#include "daemon/kv/base_filter.hpp"

#include "daemon/kv/value_delta.hpp"

namespace quorumd::kv {

base_filter::content base_filter::content_of(const version& v) {
  return {hash_of_text(v.base().stored()), v.base().size()};
}

bool base_filter::use(unused_bytes& unused, const version& v) {
  if (unused.empty()) return false;
  const std::size_t before = unused.count();
  for_each_copied(v.base().stored(), v.delta(), [&](std::size_t at, std::size_t bytes) { unused.reset(at, bytes); });
  const std::size_t after = unused.count();
  if (after == 0) unused = unused_bytes();
  return after != before;
}

void base_filter::expect(const version& v) {
  const content key = content_of(v);
  auto found = shared_.find(key);
  if (found == shared_.end()) {
    if (v.uses().versions == 1) return;
    found = shared_.emplace(key, std::move(unused_bytes(key.second).set())).first;
  }
  use(found->second, v);
}

/// It does not rely on expect(): a version that moved meanwhile may have looked like its base's only user.
std::string_view base_filter::base_of(const version& v) {
  const auto found = shared_.find(content_of(v));
  if (found == shared_.end()) {
    unused_bytes unused(v.base().size());
    use(unused.set(), v);
    return without(unused, v.base());
  }
  if (use(found->second, v)) shown_.clear(); // an equal base may have a copy too
  std::string_view& shown = shown_[&v.base()];
  if (shown.empty()) shown = without(found->second, v.base());
  return shown;
}

std::string_view base_filter::without(const unused_bytes& unused, const version& base) {
  if (unused.empty()) return base.stored();
  std::string& copy = copies_.emplace_back(base.stored());
  for (std::size_t at = unused.find_first(); at != unused_bytes::npos; at = unused.find_next(at)) copy[at] = '\0';
  return copy;
}

void base_filter::end_slice() {
  shown_.clear();
  copies_.clear();
}

} // namespace quorumd::kv
