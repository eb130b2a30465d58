#pragma once

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace quorumd::api {

class reservation;

/// Counts one resource, such as bytes of replies or requests in flight, against a limit. Pools form a tree
/// (budget.hpp), and a unit counts in its pool and in all ancestors. Only a `reservation` changes the count.
///
/// A pool refuses nothing by itself, because some bytes cannot be refused: an applied command must be answered. So the
/// count may exceed the limit, and the caller asks first where it has a choice. Any loop may use a pool.
class pool {
 public:
  enum class sharing : std::uint8_t {
    fixed, ///< the pool has its own limit
    fair,  ///< the limit shrinks while the other fair children of the parent use much: see limit()
  };

  explicit pool(std::size_t limit = SIZE_MAX, pool* parent = nullptr, sharing how = sharing::fixed)
      : own_limit_(limit)
      , parent_(parent)
      , is_fair_(how == sharing::fair && parent != nullptr) {}
  pool(const pool&) = delete;
  pool& operator=(const pool&) = delete;
  ~pool() { QUORUMD_INVARIANT(used() == 0, "a pool outlives its reservations"); }

  /// Takes the amount, even beyond the limit.
  [[nodiscard]] reservation reserve(std::size_t amount = 0);
  /// Takes one unit. The result is empty if this pool or an ancestor is full.
  [[nodiscard]] reservation try_reserve();

  /// A lower limit takes nothing back.
  void set_limit(std::size_t limit) { own_limit_ = limit; }
  [[nodiscard]] std::size_t own_limit() const { return own_limit_; }
  [[nodiscard]] std::size_t limit() const { return is_fair_ ? fair_limit() : own_limit(); }
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] bool is_full() const { return used() >= limit(); }

  /// The amount that fits this pool and all ancestors, if so many quarters of each must stay free.
  [[nodiscard]] std::size_t available(std::size_t free_quarters = 0) const {
    const std::size_t all = limit();
    const std::size_t usable = all - all / 4 * free_quarters - all % 4 * free_quarters / 4;
    const std::size_t own = usable - std::min(used(), usable);
    return parent_ != nullptr ? std::min(own, parent_->available(free_quarters)) : own;
  }
  /// Whether this pool or an ancestor has less than an eighth free.
  [[nodiscard]] bool is_nearly_full() const {
    const std::size_t all = limit();
    return used() > all - all / 8 || (parent_ != nullptr && parent_->is_nearly_full());
  }

 private:
  friend class reservation;

  /// An eighth of the parent stays for its own users. Each fair child may use a third of what the others leave of the
  /// rest, so a further child finds capacity too. A child that is alone may always use its own limit.
  [[nodiscard]] std::size_t fair_limit() const {
    const std::size_t own = own_limit();
    const std::size_t whole = parent_->limit();
    const std::size_t for_children = std::max(whole - whole / 8, 3 * own);
    const std::size_t of_children = parent_->used_by_fair_children_;
    const std::size_t of_others = of_children - std::min(used(), of_children);
    return std::min(own, (for_children - std::min(of_others, for_children) + 2) / 3);
  }

  /// Changes this pool alone, and returns its previous count. Unsigned overflow makes `-amount` a subtraction.
  std::size_t count_here(std::size_t amount) {
    if (is_fair_) parent_->used_by_fair_children_ += amount;
    return used_.fetch_add(amount);
  }
  void count(std::size_t amount) {
    for (pool* p = this; p != nullptr; p = p->parent_) p->count_here(amount);
  }
  /// It counts first and checks afterwards, so two loops cannot both take the last unit.
  [[nodiscard]] bool try_count_one(std::size_t extra) {
    const std::size_t most = limit() + extra;
    if (count_here(1) < most && (parent_ == nullptr || parent_->try_count_one(extra))) return true;
    count_here(-std::size_t{1});
    return false;
  }

  // Sequentially consistent, because a producer sets its `blocked` flag and then reads the count again, while a
  // consumer lowers the count and then reads the flag. One of them must see the other.
  std::atomic<std::size_t> used_{0};
  std::atomic<std::size_t> used_by_fair_children_{0};
  std::atomic<std::size_t> own_limit_;
  pool* const parent_;
  const bool is_fair_;
};

/// An amount that is taken from a pool, and returns to it when this object is destroyed. Keep it beside the memory or
/// the request that it stands for, and move it with them, also to another loop. An empty reservation does not touch its
/// pool, so it may outlive it.
class reservation {
 public:
  /// It has no pool, and cannot grow.
  reservation() = default;
  explicit reservation(pool& from)
      : pool_(&from) {}
  reservation(reservation&& other) noexcept
      : pool_(other.pool_)
      , amount_(std::exchange(other.amount_, 0)) {}
  reservation& operator=(reservation&& other) noexcept {
    const std::size_t amount = std::exchange(other.amount_, 0);
    release();
    pool_ = other.pool_;
    amount_ = amount;
    return *this;
  }
  ~reservation() { release(); }

  [[nodiscard]] std::size_t amount() const { return amount_; }
  explicit operator bool() const { return amount_ != 0; }

  void resize(std::size_t amount) {
    if (amount == amount_) return;
    QUORUMD_INVARIANT(pool_ != nullptr, "a reservation that grows has a pool");
    pool_->count(amount - std::exchange(amount_, amount));
  }
  void grow(std::size_t more) { resize(amount_ + more); }
  void shrink(std::size_t less) {
    QUORUMD_INVARIANT(less <= amount_, "a reservation returns no more than it has");
    resize(amount_ - less);
  }
  void release() {
    if (amount_ != 0) pool_->count(-std::exchange(amount_, 0));
  }
  /// Takes one more unit, unless a pool would then exceed its limit by more than `extra`.
  [[nodiscard]] bool try_grow(std::size_t extra = 0) {
    if (!pool_->try_count_one(extra)) return false;
    ++amount_;
    return true;
  }
  /// Takes over the other one's amount. The pool's count does not change.
  void absorb(reservation other) {
    QUORUMD_INVARIANT(other.amount_ == 0 || other.pool_ == pool_, "only reservations of one pool are joined");
    amount_ += std::exchange(other.amount_, 0);
  }

 private:
  pool* pool_ = nullptr;
  std::size_t amount_ = 0;
};

inline reservation pool::reserve(std::size_t amount) {
  reservation r(*this);
  r.resize(amount);
  return r;
}

inline reservation pool::try_reserve() {
  reservation r(*this);
  static_cast<void>(r.try_grow());
  return r;
}

} // namespace quorumd::api
