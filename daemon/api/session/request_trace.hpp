#pragma once

#include "daemon/node/common/requests/request.hpp"

#include <array>
#include <deque>

namespace quorumd::api {

/// The first bytes of a key.
class key_start {
 public:
  void assign(std::string_view key) { size_ = static_cast<std::uint8_t>(key.copy(bytes_.data(), bytes_.size())); }
  [[nodiscard]] std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  std::uint8_t size_ = 0;
  std::array<char, 79> bytes_{};
};

/// Describes a request in flight, without its values. It travels to the group's loop as node::reply_to::timer, and
/// returns with the answer.
struct request_trace : node::stage_timer {
  request_trace* next = nullptr; ///< in a trace_list
  const char* operation = nullptr;
  node::credentials_ref by;
  std::uint32_t request_bytes = 0;
  std::uint32_t reply_bytes = 0;
  bool is_write = false;
  bool failed = false;
  key_start key;
  key_start range_end;
};

/// Links traces without an allocation.
struct trace_list {
  request_trace* first = nullptr;
  request_trace* last = nullptr;

  void prepend(trace_list other) {
    if (other.first == nullptr) return;
    if (first == nullptr) last = other.last;
    other.last->next = std::exchange(first, other.first);
  }
};

/// Owns the traces of one loop's connections. limits.inflight_requests_max bounds their number.
class trace_pool {
 public:
  /// The trace still has the fields of an earlier request.
  [[nodiscard]] request_trace& take() {
    return free_.first == nullptr ? all_.emplace_back() : *std::exchange(free_.first, free_.first->next);
  }
  void give_back(trace_list answered) { free_.prepend(answered); }

 private:
  std::deque<request_trace> all_;
  trace_list free_;
};

} // namespace quorumd::api
