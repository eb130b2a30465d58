#include "daemon/kv/record.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <new>
#include <utility>

namespace quorumd::kv {

record::owner record::make(page_heap& pages, std::string_view key) {
  QUORUMD_INVARIANT(key.size() <= UINT32_MAX, "a key is smaller than 4 GiB");
  auto* memory = static_cast<char*>(pages.allocate(memory_bytes_of(key.size())));
  owner r(new (memory) record(static_cast<std::uint32_t>(key.size())));
  std::copy(key.begin(), key.end(), memory + key_at);
  return r;
}

void record::destroyer::operator()(record* r) const {
  const std::size_t bytes = r->memory_bytes();
  r->~record();
  page_heap::release(r, bytes);
}

std::size_t record::up_to(revision r) const {
  if (newest().mod <= r) return size();
  std::size_t low = 0;
  for (std::size_t high = size() - 1; low < high;) {
    const std::size_t middle = low + (high - low) / 2;
    if (versions_[middle].mod <= r)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

const version* record::older_at(revision r) const {
  const std::size_t n = up_to(r);
  if (n == 0 || versions_[n - 1].tombstone()) return nullptr;
  return &versions_[n - 1];
}

std::size_t record::first_readable(revision floor) const {
  const std::size_t n = up_to(floor);
  return n == 0 || versions_[n - 1].tombstone() ? n : n - 1;
}

void record::push(version::owner v) {
  QUORUMD_INVARIANT(newest().mod < v->mod, "a key changes at most once a revision, and revisions grow");
  versions_.push_back(std::move(v));
}

void record::push_tombstone(page_heap& pages, revision mod, std::uint32_t sub) {
  QUORUMD_INVARIANT(live() && newest().mod < mod, "only a live key is deleted, in a later revision");
  versions_.push_tombstone(pages, mod, sub);
}

} // namespace quorumd::kv
