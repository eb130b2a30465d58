#pragma once

#include "coro/loop.hpp"
#include "daemon/api/shared_memory.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>

namespace quorumd::api {

/// The places and memory that a batch of answers returns, besides the bytes of the replies.
struct answered {
  std::size_t requests = 0;
  std::size_t request_bytes = 0; ///< memory that the requests took
  std::size_t lasting = 0;       ///< places of calls that last
  std::size_t dropped = 0;       ///< answers that wire::reply_dropped replaced
};

/// Carries encoded replies from the group's loop to a connection's loop. It is a mailbox of bytes. The buffers are
/// swapped, so in steady state nothing is copied or allocated.
///
/// Only the notice may call take(). Each push is followed by a notice. So an owner that has taken every reply that it
/// waits for may be destroyed at once: no push uses it afterwards.
class reply_channel {
 public:
  /// `notice` runs on the owner's loop after a push, and calls take().
  reply_channel(coro::loop& owner, std::function<void()> notice)
      : loop_(owner)
      , notice_(std::move(notice)) {}

  /// Passes on the replies to so many requests, and empties the buffer. Any loop may call it.
  void push(wire::byte_buffer& replies, answered which) {
    coro::loop& owner = loop_;
    bool first;
    {
      const std::lock_guard lock(mutex_);
      if (!notified_) since_ = loop_.now();
      if (bytes_.empty())
        bytes_.swap(replies);
      else
        bytes_.append(replies.bytes());
      replies.clear(); // the swap may have returned the owner's old buffer
      answered_.requests += which.requests;
      answered_.request_bytes += which.request_bytes;
      answered_.lasting += which.lasting;
      answered_.dropped += which.dropped;
      first = !std::exchange(notified_, true);
    }
    if (!first) return;
    if (owner.here())
      notice_();
    else
      owner.post([this] { notice_(); });
  }

  /// For the notice, before take(): when the oldest reply was pushed.
  [[nodiscard]] coro::time_point since() {
    const std::lock_guard lock(mutex_);
    return since_;
  }

  /// For the notice: appends the replies to `out`, and returns what they free.
  answered take(wire::byte_buffer& out) {
    const std::lock_guard lock(mutex_);
    if (out.empty())
      out.swap(bytes_);
    else
      out.append(bytes_.bytes());
    bytes_.clear();
    notified_ = false;
    return std::exchange(answered_, {});
  }

 private:
  coro::loop& loop_;
  const std::function<void()> notice_;
  std::mutex mutex_; // held for an append or a swap
  wire::byte_buffer bytes_{idle_buffer_bytes};
  answered answered_;
  bool notified_ = false;
  coro::time_point since_;
};

} // namespace quorumd::api
