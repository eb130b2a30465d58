#pragma once

#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "metrics/histogram.hpp"

#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

namespace quorumd::coro {

/// Measurements of a mailbox.
struct mailbox_metrics {
  metrics::histogram waits;      ///< nanoseconds that the oldest item of each batch waited
  metrics::histogram batches;    ///< items in each batch
  metrics::histogram lock_waits; ///< nanoseconds that a caller waited for a lock held by another thread

  void merge(const mailbox_metrics& o) {
    waits.merge(o.waits);
    batches.merge(o.batches);
    lock_waits.merge(o.lock_waits);
  }
};

/// Passes work to the loop that owns a piece of state. It is a mutex and a vector, which the owner swaps out as a
/// whole. The owner is woken once for all items that arrive before it takes them. push() never waits for the owner.
///
/// The mailbox must live as long as its loop may run handlers.
template <class T>
class mailbox {
 public:
  explicit mailbox(loop& owner)
      : loop_(owner)
      , wake_(owner) {}

  /// Any thread may call it.
  void push(T item) {
    bool first;
    {
      const std::unique_lock lock = acquire();
      note_push();
      items_.push_back(std::move(item));
      first = !std::exchange(notified_, true);
    }
    if (first) notify();
  }

  /// Moves all items of the batch into the mailbox. The batch keeps its memory. Any thread may call it.
  void push_all(std::vector<T>& batch) {
    if (batch.empty()) return;
    bool first;
    {
      const std::unique_lock lock = acquire();
      note_push();
      items_.insert(items_.end(), std::make_move_iterator(batch.begin()), std::make_move_iterator(batch.end()));
      first = !std::exchange(notified_, true);
    }
    batch.clear();
    if (first) notify();
  }

  /// Only for the owner: swaps all waiting items with `out`, which must be empty. Returns whether there were any.
  bool take(std::vector<T>& out) {
    const std::unique_lock lock = acquire();
    items_.swap(out);
    notified_ = false;
    if (out.empty()) return false;
    metrics_.waits.record(loop_.now() - since_);
    metrics_.batches.record(out.size());
    return true;
  }

  /// Only for the owner: returns when items may have arrived. Throws operation_aborted when cancelled.
  [[nodiscard]] task<void> wait() { return wake_.wait(); }

  /// Adds the measurements so far to `sum`. Any thread may call it.
  void add_to(mailbox_metrics& sum) {
    const std::lock_guard lock(mutex_);
    sum.merge(metrics_);
  }

  /// Sets `e` once for every batch, in place of the mailbox's own event. For an owner that waits for several things
  /// through one event.
  void set_waker(event& e) { waker_ = &e; }

 private:
  /// Takes the lock, and measures the wait if another thread held it.
  std::unique_lock<std::mutex> acquire() {
    std::unique_lock lock(mutex_, std::try_to_lock);
    if (lock.owns_lock()) [[likely]]
      return lock;
    const time_point from = loop_.now();
    lock.lock();
    metrics_.lock_waits.record(loop_.now() - from);
    return lock;
  }

  void note_push() {
    if (items_.empty()) since_ = loop_.now();
  }

  void notify() {
    if (loop_.here())
      waker_->set();
    else
      loop_.post([this] { waker_->set(); });
  }

  loop& loop_;
  event wake_;
  event* waker_ = &wake_;
  std::mutex mutex_; // held only for a push or a swap
  std::vector<T> items_;
  bool notified_ = false;
  time_point since_; ///< when the oldest item arrived
  mailbox_metrics metrics_;
};

} // namespace quorumd::coro
