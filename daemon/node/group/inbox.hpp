#pragma once

#include "coro/mailbox.hpp"

#include <vector>

namespace quorumd::node {

/// One way into a group: anybody may push, and the group takes everything once a turn.
template <class T>
class inbox {
 public:
  /// `wake` is set when something comes.
  inbox(coro::loop& owner, coro::event& wake)
      : mailbox_(owner) {
    mailbox_.set_waker(wake);
  }

  // --- from any thread ---
  void push(T item) { mailbox_.push(std::move(item)); }
  void push_all(std::vector<T>& batch) { mailbox_.push_all(batch); }
  void add_to(coro::mailbox_metrics& sum) { mailbox_.add_to(sum); }

  // --- on the group's loop ---
  /// Fetches what has come, for handle().
  void fetch() { mailbox_.take(taken_); }
  /// Calls f with each fetched item.
  template <class F>
  void handle(F f) {
    for (T& item : taken_) f(item);
    taken_.clear();
  }
  /// Fetches, and handles at once.
  template <class F>
  bool take(F f) {
    if (!mailbox_.take(taken_)) return false;
    handle(f);
    return true;
  }

 private:
  coro::mailbox<T> mailbox_;
  std::vector<T> taken_;
};

} // namespace quorumd::node
