#pragma once

#include <cstddef>
#include <list>
#include <mutex>
#include <optional>

namespace quorumd::api {

/// The large requests that wait for memory, in the order of their arrival. Without it, a client would take the memory
/// of its last request again before any other client sees that it is free. Any loop may use it.
class memory_queue {
 public:
  /// One connection's position. Belongs to that connection's loop.
  class position {
   public:
    explicit position(memory_queue& queue)
        : queue_(queue) {}
    position(const position&) = delete;
    position& operator=(const position&) = delete;
    ~position() { leave(); }

    /// A request that waits already keeps its position.
    void enter(std::size_t bytes) {
      const std::lock_guard lock(queue_.mutex_);
      if (!at_) at_ = queue_.wanted_.insert(queue_.wanted_.end(), bytes);
    }
    void leave() {
      if (!at_) return;
      const std::lock_guard lock(queue_.mutex_);
      queue_.wanted_.erase(*at_);
      at_.reset();
    }
    /// The bytes that earlier requests wait for. It stops counting at `enough`.
    [[nodiscard]] std::size_t bytes_ahead(std::size_t enough) const {
      const std::lock_guard lock(queue_.mutex_);
      const auto end = at_.value_or(queue_.wanted_.end());
      std::size_t sum = 0;
      for (auto i = queue_.wanted_.begin(); i != end && sum < enough; ++i) sum += *i;
      return sum;
    }

   private:
    memory_queue& queue_;
    std::optional<std::list<std::size_t>::iterator> at_;
  };

 private:
  std::mutex mutex_; ///< all loops share the memory; only requests above 64 KiB take this lock
  std::list<std::size_t> wanted_;
};

} // namespace quorumd::api
