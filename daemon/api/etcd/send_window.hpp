#pragma once

#include <atomic>
#include <cstddef>

namespace quorumd::api::etcd {

/// Counts the unsent bytes of a call with many answers. The group's loop adds them, and the connection's loop removes
/// them.
class send_window {
 public:
  /// A call gets no more messages while so many bytes are unsent. It always has room if nothing is unsent.
  [[nodiscard]] std::size_t unsent_max() const { return unsent_max_; }
  /// Call it before the group's loop knows the call.
  void set_unsent_max(std::size_t bytes) { unsent_max_ = bytes; }
  /// Bytes that the receiver takes at once.
  [[nodiscard]] std::size_t credit() const { return credit_.load(); }
  void set_credit(std::size_t bytes) { credit_ = bytes; }

  void add(std::size_t bytes) { unsent_ += bytes; }
  [[nodiscard]] std::size_t unsent() const { return unsent_.load(); }
  /// The sender has found no room, and wants to be resumed.
  void want_room() { room_wanted_ = true; }

  /// Returns whether the sender waits, and half of the limit is free. Then there is enough to send for a wake-up.
  [[nodiscard]] bool remove(std::size_t bytes) {
    const std::size_t now = unsent_.fetch_sub(bytes) - bytes;
    return room_wanted_.load() && now <= unsent_max_ / 2;
  }
  /// Whether the caller must resume the sender.
  [[nodiscard]] bool take_wish() { return room_wanted_.exchange(false); }

 private:
  std::size_t unsent_max_ = std::size_t{4} * 1024 * 1024;
  std::atomic<std::size_t> credit_{0};
  std::atomic<std::size_t> unsent_{0};
  std::atomic<bool> room_wanted_{false};
};

} // namespace quorumd::api::etcd
