#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace quorumd::wire {

/// Why there is no stream to a node.
struct absence {
  enum class cause : std::uint8_t {
    silent,  ///< no greeting came
    refused, ///< one of the two nodes refuses the other
    split,   ///< they refuse each other, because they have different histories
  };
  cause why = cause::silent;
  std::string reason; ///< may be empty for `silent`
};
using absence_map = std::map<node_id, absence>;

/// Remembers how the last handshake with each node failed. From any thread.
class absences {
 public:
  /// A node that is neither dialed nor heard for so long is forgotten. A member is dialed all the time.
  static constexpr std::chrono::seconds kept_for{30};
  static constexpr std::size_t nodes_max = 256;
  static constexpr std::size_t reason_bytes_max = 600;

  /// Silence does not end a split, because a node that has stopped still holds its data.
  void note(node_id id, absence a, coro::time_point now);
  void forget(node_id id);
  void expire(coro::time_point now);
  [[nodiscard]] absence_map all() const;

 private:
  struct noted {
    absence what;
    coro::time_point at;
  };

  mutable std::mutex mutex_;
  std::map<node_id, noted> nodes_;
};

} // namespace quorumd::wire
