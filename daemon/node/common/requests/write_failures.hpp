#pragma once

#include "daemon/node/common/requests/sink_set.hpp"

#include <cstdint>
#include <string_view>

namespace quorumd::node {

/// Answers writes that ended without a result, and counts those that this node's clients did not cause themselves.
/// Belongs to the group's loop.
class write_failures {
 public:
  /// `count` grows by one with each failure.
  write_failures(sink_set& sinks, std::uint64_t& count)
      : sinks_(sinks)
      , count_(count) {}

  void fail(const reply_to& to, request_errc why, std::string_view detail = {}) {
    const bool refused = why == request_errc::refused || why == request_errc::invalid ||
                         why == request_errc::no_space || why == request_errc::overloaded;
    if (!refused && to.sink != nullptr && !to.sink->is_for_member()) ++count_;
    sinks_.failed(to, why, detail);
  }

 private:
  sink_set& sinks_;
  std::uint64_t& count_;
};

} // namespace quorumd::node
