#pragma once

#include <boost/intrusive/list.hpp>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace quorumd::slabs {

/// The memory for the keys and versions of a group's stores. Objects of one size class share a page, and a page goes
/// back to the process's allocator when its last object is released.
///
/// A few survivors can hold many pages. A *pass* empties those: each store asks must_move() about each of its objects,
/// and replaces it by a copy if so. A pass closes only as many pages as the free slots of the others can take in. So it
/// needs no further memory, and copies no more bytes than it frees.
///
/// Any thread may call it, because workers build and destroy stores. It must outlive its objects.
class page_heap {
 public:
  /// A larger object has the allocator's pages to itself, so it comes from there and never moves.
  static constexpr std::size_t slot_bytes_max = 32'760;
  /// A pass lasts until the last copy of this is gone.
  using pass = std::shared_ptr<const void>;
  enum class extent : std::uint8_t {
    sparse_pages,
    all_pages, ///< for tests
  };

  page_heap();
  page_heap(const page_heap&) = delete;
  page_heap& operator=(const page_heap&) = delete;
  ~page_heap();

  /// The memory is aligned to 8 bytes.
  [[nodiscard]] void* allocate(std::size_t bytes);
  /// The object may be in any heap. `bytes` is its size, or both are at most 1,000.
  static void release(void* object, std::size_t bytes);

  /// Whether no pass runs, and one would free a sixteenth of the pages, or `room_bytes`, but at least 1 MiB. After a
  /// pass, objects of that size must be released first. So passes cost a bounded time for each released byte.
  [[nodiscard]] bool is_pass_due(std::uint64_t room_bytes = UINT64_MAX);
  [[nodiscard]] pass begin_pass(extent e = extent::sparse_pages);
  /// Whether the object is in a page that is being emptied. Its size is as for release().
  [[nodiscard]] static bool must_move(const void* object, std::size_t bytes);

  /// The size of all pages.
  [[nodiscard]] std::uint64_t bytes() const;

 private:
  static constexpr std::size_t classes_count = 94;
  struct size_class;
  using hook = boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

  /// It consists of frames. A frame is a pointer to its page, and then one slot, or many small ones.
  struct page : hook {
    size_class* of = nullptr;
    std::byte* memory = nullptr;
    void* released = nullptr;        ///< a list of slots
    std::byte* fresh = nullptr;      ///< the first slot that was never used
    std::uint32_t judged_in = 0;     ///< the last pass that has decided whether it closes
    std::uint16_t objects = 0;       ///< they are not released
    std::uint16_t frames = 0;        ///< they were begun
    std::uint16_t left_in_frame = 0; ///< fresh slots
    bool is_closed = false;          ///< it takes no object, unless the heap would have to grow
  };
  using page_list = boost::intrusive::list<page, boost::intrusive::constant_time_size<false>>;

  struct size_class {
    page_heap* heap = nullptr;
    std::uint32_t slot_bytes = 0;
    std::uint32_t page_slots = 0;
    /// The slots of the pages that are not closed, less the objects of all pages.
    std::int64_t spare_slots = 0;
    page_list open; ///< those with a free slot
    page_list closed;
  };

  /// Nearly always, only the group's loop takes it. A mutex would double the time of each call.
  class spin_lock {
   public:
    void lock();
    void unlock() { is_held_.clear(std::memory_order_release); }

   private:
    std::atomic_flag is_held_;
  };

  [[nodiscard]] static page& page_of(const void* object, std::size_t bytes);
  [[nodiscard]] void* carve(page& p) const;
  void open_page(size_class& c);
  static void reopen_page(size_class& c);
  void remove(page& p);

  mutable spin_lock lock_; ///< guards the rest, and the pages
  std::uint32_t passes_ = 0;
  extent extent_ = extent::sparse_pages;
  std::uint64_t bytes_ = 0;
  std::uint64_t spare_bytes_max_ = 0; ///< a pass would free no more: the last count, and the releases since
  std::weak_ptr<const void> running_;
  std::array<size_class, classes_count> classes_;
};

} // namespace quorumd::slabs
