#include "daemon/kv/version_list.hpp"

#include "consensus/types/invariant.hpp"

#include <memory>
#include <new>

namespace quorumd::kv {
namespace {

// With its header, a ring takes 32, 64, 128, 256 or 512 bytes.
constexpr std::size_t ring_least = 3;
constexpr std::size_t ring_most = 63;

} // namespace

version_list::~version_list() {
  for (std::size_t i = 0, n = size(); i < n; ++i) version::destroyer()(&(*this)[i]);
  become(form::one, nullptr);
}

void version_list::become(form f, const void* next) {
  if (is(form::few)) ::operator delete(&few());
  if (is(form::many)) delete &many();
  tagged_ = static_cast<std::byte*>(const_cast<void*>(next)) + static_cast<int>(f);
}

void version_list::move_to_ring(std::size_t capacity) {
  void* const memory = ::operator new(sizeof(ring) + capacity * sizeof(void*));
  ring& next = *new (memory) ring{0, static_cast<std::uint16_t>(size()), static_cast<std::uint16_t>(capacity)};
  for (std::size_t i = 0; i < next.size; ++i) next[i] = &(*this)[i];
  become(form::few, &next);
}

void version_list::move_to_deque() {
  auto next = std::make_unique<long_list>();
  for (std::size_t i = 0; i < size(); ++i) next->push_back(&(*this)[i]);
  become(form::many, next.release());
}

void version_list::push_back(version::owner v) {
  if (tagged_ == nullptr) return become(form::one, v.release());
  if (is(form::one) || is(form::deleted))
    move_to_ring(ring_least);
  else if (is(form::few) && few().size == ring_most)
    move_to_deque();
  else if (is(form::few) && few().size == few().capacity)
    move_to_ring(2 * size() + 1);
  if (is(form::many))
    many().push_back(v.release());
  else
    few()[few().size++] = v.release();
}

void version_list::push_tombstone(page_heap& pages, revision mod, std::uint32_t sub) {
  if (!is(form::one)) return push_back(version::make(pages, {.mod = mod, .sub = sub}, 0));
  become(form::deleted, version::make_linked_tombstone(pages, mod, sub, one()).release());
}

void version_list::pop_front() {
  QUORUMD_INVARIANT(size() > 1, "the newest version is not dropped from history");
  version::destroyer()(&(*this)[0]);
  if (is(form::deleted)) return become(form::one, &tombstone());
  if (is(form::many)) {
    many().pop_front();
  } else {
    ring& r = few();
    if (++r.head == r.capacity) r.head = 0;
    --r.size;
  }
  shrink();
}

void version_list::pop_back() {
  QUORUMD_INVARIANT(size() > 0, "a version that is taken back exists");
  const version::owner last(&newest());
  if (is(form::one)) return become(form::one, nullptr);
  if (is(form::deleted)) return become(form::one, &last->linked());
  if (is(form::many))
    many().pop_back();
  else
    --few().size;
  shrink();
}

version::owner version_list::replace(page_heap& pages, std::size_t i, version::owner copy) {
  version::owner original(&(*this)[i]);
  QUORUMD_INVARIANT(copy->mod == original->mod, "a version is replaced by its copy");
  if (is(form::one))
    become(form::one, copy.release());
  else if (is(form::few))
    few()[i] = copy.release();
  else if (is(form::many))
    many()[i] = copy.release();
  else if (i == 0)
    tombstone().link_to(*copy.release());
  else
    become(form::deleted, version::make_linked_tombstone(pages, copy->mod, copy->sub, original->linked()).release());
  return original;
}

/// Gives back the memory of a burst of writes.
void version_list::shrink() {
  if (size() == 1)
    become(form::one, &newest());
  else if (is(form::many) && size() <= ring_most / 4)
    move_to_ring(ring_most / 2);
}

} // namespace quorumd::kv
