#pragma once

#include "coro/loop.hpp"
#include "daemon/protocol/metrics.hpp"

#include <functional>

namespace quorumd::api {

/// Collects the measurements of this node. Any loop may call it.
class reporter {
 public:
  using receiver = std::function<void(const client::metrics_reply&)>;

  virtual ~reporter() = default;
  /// Calls `done` once, later, on the loop `back`. False: too many collections are under way, and `done` is not called.
  [[nodiscard]] virtual bool report(coro::loop& back, receiver done) = 0;
};

} // namespace quorumd::api
