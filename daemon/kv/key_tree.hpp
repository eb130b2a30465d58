#pragma once

#include "daemon/kv/record.hpp"
#include "daemon/slabs/page_heap.hpp"

#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>

namespace quorumd::kv {

/// The records in the order of their keys. A B+-tree in which each branch knows how many live records it has. So
/// counting the keys of a range takes O(log n), and so does skipping any number of deleted ones. Does not own the
/// records. A change of the tree invalidates all iterators except the one that it returns.
class key_tree {
  struct node;
  struct leaf;
  struct inner;

 public:
  /// A position between the first record and the end.
  class iterator {
   public:
    iterator() = default;
    [[nodiscard]] record& operator*() const;
    [[nodiscard]] record* operator->() const { return &**this; }
    iterator& operator++();
    iterator& operator--();
    /// Starts to load later records and their versions into the cache. Call it at each position of a long walk.
    void prefetch_ahead() const;
    friend bool operator==(const iterator&, const iterator&) = default;

   private:
    friend class key_tree;
    iterator(leaf* l, std::size_t slot)
        : leaf_(l)
        , slot_(slot) {}
    leaf* leaf_ = nullptr;
    std::size_t slot_ = 0;
  };

  /// The leaves are in that heap.
  explicit key_tree(page_heap& pages)
      : pages_(pages) {}
  key_tree(const key_tree&) = delete;
  key_tree& operator=(const key_tree&) = delete;
  ~key_tree();

  [[nodiscard]] iterator begin() const { return {first_leaf_, 0}; }
  [[nodiscard]] iterator end() const { return {last_leaf_, last_leaf_ == nullptr ? std::size_t{0} : last_leaf_->size}; }
  /// The first record whose key is not below this one.
  [[nodiscard]] iterator lower_bound(std::string_view key) const;
  /// The first live record at or after the position; the end if there is none.
  [[nodiscard]] iterator next_live(iterator at) const;
  /// The last live record before the position; the end if there is none.
  [[nodiscard]] iterator previous_live(iterator at) const;
  /// The number of live records before the position.
  [[nodiscard]] std::uint64_t live_before(iterator at) const;
  /// The number of live records from the key up to the end, which may be no_end. O(log n).
  [[nodiscard]] std::uint64_t live_between(std::string_view key, std::string_view range_end) const;
  [[nodiscard]] std::uint64_t size() const { return size_; }

  /// Adds the record, which is not live and whose key is not present yet.
  iterator insert(record& r);
  /// Removes the record, which is present and not live.
  void erase(const record& r);
  /// Notes that the record at the position became live, or stopped being live. Invalidates no iterator.
  void became_live(iterator at);
  void became_dead(iterator at);
  /// Puts a record with the same key at the position. Invalidates no iterator.
  void replace(iterator at, record& to);
  /// If a leaf begins at the position, moves it as page_heap::must_move() says. Returns the position.
  [[nodiscard]] iterator leave_closed_page(iterator at);
  /// Counts the changes that invalidated iterators.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 private:
  /// A leaf takes 448 bytes.
  static constexpr std::size_t leaf_slots = 51;
  static constexpr std::size_t inner_slots = 32;

  struct node {
    inner* parent = nullptr;
    std::uint16_t slot = 0; ///< in the parent
    std::uint16_t size = 0;
    bool is_leaf = true;
  };
  struct leaf : node {
    leaf* previous = nullptr;
    leaf* next = nullptr;
    std::uint64_t live = 0; ///< one bit for each slot
    record* at[leaf_slots];
  };
  struct branch {
    const record* first; ///< the first record below the child
    node* child;
    std::uint64_t live; ///< live records below the child
  };
  struct inner : node {
    branch at[inner_slots];
  };

  [[nodiscard]] static std::uint64_t live_in(const node& n);
  [[nodiscard]] static std::size_t slot_of(const leaf& l, std::string_view key);
  [[nodiscard]] leaf* leaf_of(std::string_view key) const;
  [[nodiscard]] static iterator first_live_below(node* n);
  [[nodiscard]] static iterator last_live_below(node* n);
  static void count(node* n, std::int64_t more);
  static void set_first(node* n, const record* first);
  static void insert_branch(inner& in, std::size_t slot, branch b);
  static void remove_branch(inner& in, std::size_t slot);
  static void move_upper(leaf& from, std::size_t keep, leaf& to);
  void link_behind(node& left, node& right, const record* first);
  inner& make_room(node& left);
  void unchain(leaf& l);
  void join(leaf& left, leaf& right);
  void join_if_sparse(leaf& l);
  void remove(node* n);
  static void destroy(node* n);
  [[nodiscard]] leaf* new_leaf() { return new (pages_.allocate(sizeof(leaf))) leaf; }
  static void free(leaf* l) { page_heap::release(l, sizeof(leaf)); }

  page_heap& pages_;
  node* root_ = nullptr;
  leaf* first_leaf_ = nullptr;
  leaf* last_leaf_ = nullptr;
  std::uint64_t size_ = 0;
  std::uint64_t changes_ = 0;
};

} // namespace quorumd::kv
