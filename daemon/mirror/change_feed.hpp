#pragma once

#include "daemon/mirror/key_span.hpp"
#include "daemon/replication/delta.hpp"

#include <cstdint>
#include <deque>
#include <memory>

namespace quorumd::mirror {

using replication::change;
using replication::delta;

/// Watches the source, and hands out whole revisions in order.
class change_feed {
 public:
  struct revision_changes {
    std::int64_t revision = 0;
    delta changes{};
  };
  change_feed(key_span& source, std::int64_t after);

  /// The next revision; null if none came in time. Throws start_over if the watch has ended.
  [[nodiscard]] revision_changes* peek(coro::duration patience);
  void pop() { revisions_.pop_front(); }

 private:
  void take(const std::string& message);

  key_span& source_;
  const std::int64_t after_;
  std::unique_ptr<grpc_line> line_;
  std::deque<revision_changes> revisions_;
  bool has_begun_ = false;
  bool last_is_partial_ = false;
};

} // namespace quorumd::mirror
