#include "daemon/slabs/page_heap.hpp"

#include "consensus/types/invariant.hpp"

#include <sanitizer/asan_interface.h>

#include <algorithm>
#include <bit>
#include <mutex>
#include <new>
#include <ranges>
#include <thread>
#include <utility>

namespace quorumd::slabs {
namespace {

constexpr std::size_t word_bytes = sizeof(void*);
/// tcmalloc aligns its own pages so. With a larger alignment, heap profiles would lack the store.
constexpr std::size_t shared_frame_bytes = 8192;
/// A frame has at least eight slots of this size. A larger slot has its own frame.
constexpr std::size_t shared_slot_bytes_max = 1016;
constexpr std::uint64_t pass_bytes_least = std::uint64_t{1} << 20;

struct page_shape {
  std::size_t slot_bytes = 0;
  std::size_t frame_bytes = 0;
  std::size_t page_bytes = 0;

  [[nodiscard]] constexpr std::size_t frame_slots() const { return (frame_bytes - word_bytes) / slot_bytes; }
  [[nodiscard]] constexpr std::size_t page_slots() const { return page_bytes / frame_bytes * frame_slots(); }
};

/// The largest size of which the space holds as many as of `bytes`.
constexpr std::size_t widened(std::size_t bytes, std::size_t space_bytes) {
  return space_bytes / (space_bytes / bytes) / word_bytes * word_bytes;
}

/// An object leaves at most an eighth of its slot unused. The pages are powers of two from 16 KiB on, for which
/// tcmalloc has a span each.
constexpr page_shape shape_for(std::size_t bytes) {
  if (bytes <= shared_slot_bytes_max)
    return {widened(bytes, shared_frame_bytes - word_bytes), shared_frame_bytes, 2 * shared_frame_bytes};
  const std::size_t page_bytes = 8 * std::bit_ceil(bytes + word_bytes);
  const std::size_t frame_bytes = widened(bytes + word_bytes, page_bytes);
  return {frame_bytes - word_bytes, frame_bytes, page_bytes};
}

struct class_table {
  std::array<page_shape, 128> shapes{};
  std::size_t count = 0;
  std::array<std::uint8_t, page_heap::slot_bytes_max / word_bytes + 1> by_words{};
};
constexpr class_table class_shapes = [] {
  class_table t;
  for (std::size_t words = 2; words != t.by_words.size(); ++words) {
    const std::size_t bytes = words * word_bytes;
    if (t.count == 0 || t.shapes[t.count - 1].slot_bytes < bytes) t.shapes[t.count++] = shape_for(bytes);
    t.by_words[words] = static_cast<std::uint8_t>(t.count - 1);
  }
  return t;
}();

} // namespace

void page_heap::spin_lock::lock() {
  while (is_held_.test_and_set(std::memory_order_acquire)) [[unlikely]]
    std::this_thread::yield();
}

page_heap::page_heap() {
  static_assert(class_shapes.count == classes_count);
  for (const auto& [c, shape] : std::views::zip(classes_, class_shapes.shapes)) {
    c.heap = this;
    c.slot_bytes = static_cast<std::uint32_t>(shape.slot_bytes);
    c.page_slots = static_cast<std::uint32_t>(shape.page_slots());
  }
}

page_heap::~page_heap() {
  QUORUMD_INVARIANT(bytes_ == 0, "no object outlives its heap");
}

std::uint64_t page_heap::bytes() const {
  const std::lock_guard guard(lock_);
  return bytes_;
}

// --- objects ---

page_heap::page& page_heap::page_of(const void* object, std::size_t bytes) {
  const std::size_t offset =
      bytes <= shared_slot_bytes_max ? reinterpret_cast<std::uintptr_t>(object) % shared_frame_bytes : word_bytes;
  return **std::launder(reinterpret_cast<page* const*>(static_cast<const std::byte*>(object) - offset));
}

void* page_heap::allocate(std::size_t bytes) {
  if (bytes > slot_bytes_max) return ::operator new(bytes);
  size_class& c = classes_[class_shapes.by_words[(bytes + word_bytes - 1) / word_bytes]];
  const std::lock_guard guard(lock_);
  if (c.open.empty()) open_page(c);
  page& p = c.open.front();
  void* const slot = p.released != nullptr ? p.released : carve(p);
  ASAN_UNPOISON_MEMORY_REGION(slot, std::max(bytes, word_bytes));
  if (slot == p.released) p.released = *static_cast<void**>(slot);
  p.judged_in = passes_; // the pass may not come to this object any more
  --c.spare_slots;
  if (++p.objects == c.page_slots) c.open.pop_front();
  return slot;
}

void page_heap::release(void* object, std::size_t bytes) {
  if (bytes > slot_bytes_max) return ::operator delete(object);
  page& p = page_of(object, bytes);
  size_class& c = *p.of;
  const std::lock_guard guard(c.heap->lock_);
  new (object) void*(p.released);
  p.released = object;
  ASAN_POISON_MEMORY_REGION(object, c.slot_bytes);
  ++c.spare_slots;
  if (!p.is_closed || c.heap->running_.expired()) c.heap->spare_bytes_max_ += c.slot_bytes; // a pass causes no other
  // At the back, so that a page whose objects end together can empty before it is used again.
  if (p.objects-- == c.page_slots && !p.is_closed) c.open.push_back(p);
  if (p.objects == 0) c.heap->remove(p);
}

// --- pages ---

/// Takes a slot that was never used. So a new page costs no time, and the system maps only its used part.
void* page_heap::carve(page& p) const {
  if (p.left_in_frame == 0) {
    const page_shape& shape = class_shapes.shapes[static_cast<std::size_t>(p.of - classes_.data())];
    std::byte* const frame = p.memory + p.frames++ * shape.frame_bytes;
    ASAN_UNPOISON_MEMORY_REGION(frame, word_bytes);
    new (frame) page*(&p);
    p.fresh = frame + word_bytes;
    p.left_in_frame = static_cast<std::uint16_t>(shape.frame_slots());
  }
  --p.left_in_frame;
  return std::exchange(p.fresh, p.fresh + p.of->slot_bytes);
}

void page_heap::reopen_page(size_class& c) {
  page& p = c.closed.front();
  c.closed.pop_front();
  p.is_closed = false;
  c.spare_slots += c.page_slots;
  if (p.objects != c.page_slots) c.open.push_back(p);
}

[[gnu::noinline]] void page_heap::open_page(size_class& c) {
  while (c.open.empty() && !c.closed.empty() && extent_ == extent::sparse_pages) reopen_page(c);
  if (!c.open.empty()) return;
  c.spare_slots += c.page_slots;
  const std::size_t page_bytes = class_shapes.shapes[static_cast<std::size_t>(&c - classes_.data())].page_bytes;
  page& p = *new page;
  p.of = &c;
  p.memory = static_cast<std::byte*>(::operator new(page_bytes, std::align_val_t(shared_frame_bytes)));
  ASAN_POISON_MEMORY_REGION(p.memory, page_bytes);
  bytes_ += page_bytes;
  c.open.push_back(p);
}

[[gnu::noinline]] void page_heap::remove(page& p) {
  if (!p.is_closed) p.of->spare_slots -= p.of->page_slots;
  bytes_ -= class_shapes.shapes[static_cast<std::size_t>(p.of - classes_.data())].page_bytes;
  ::operator delete(p.memory, std::align_val_t(shared_frame_bytes));
  delete &p;
}

// --- passes ---

bool page_heap::is_pass_due(std::uint64_t room_bytes) {
  const std::lock_guard guard(lock_);
  const std::uint64_t worth_bytes = std::max(pass_bytes_least, std::min(bytes_ / 16, room_bytes));
  if (spare_bytes_max_ < worth_bytes || !running_.expired()) return false;
  spare_bytes_max_ = 0;
  for (const auto& [c, shape] : std::views::zip(classes_, class_shapes.shapes)) {
    while (!c.closed.empty()) reopen_page(c); // the last pass could not move all of its objects
    QUORUMD_INVARIANT(c.spare_slots >= 0, "every object has a slot");
    spare_bytes_max_ += static_cast<std::uint64_t>(c.spare_slots) / c.page_slots * shape.page_bytes;
  }
  return spare_bytes_max_ >= worth_bytes;
}

page_heap::pass page_heap::begin_pass(extent e) {
  pass made = std::make_shared<bool>();
  const std::lock_guard guard(lock_);
  QUORUMD_INVARIANT(running_.expired(), "one pass runs at a time");
  running_ = made;
  ++passes_;
  extent_ = e;
  spare_bytes_max_ = 0;
  return made;
}

/// A pass judges a page when it meets the first of its objects, so it has skipped none of them.
bool page_heap::must_move(const void* object, std::size_t bytes) {
  if (bytes > slot_bytes_max) return false;
  page& p = page_of(object, bytes);
  size_class& c = *p.of;
  const std::lock_guard guard(c.heap->lock_);
  if (std::exchange(p.judged_in, c.heap->passes_) == c.heap->passes_ || p.is_closed) return p.is_closed;
  const bool is_spare = p.objects != c.page_slots && c.spare_slots >= c.page_slots;
  if (!is_spare && c.heap->extent_ == extent::sparse_pages) return false;
  p.is_closed = true;
  p.unlink();
  c.closed.push_back(p);
  c.spare_slots -= c.page_slots;
  return true;
}

} // namespace quorumd::slabs
