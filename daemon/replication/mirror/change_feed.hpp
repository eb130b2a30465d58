#pragma once

#include "daemon/replication/engine.hpp"
#include "daemon/replication/mirror/key_span.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace quorumd::mirror {

/// Its times are Unix milliseconds.
using engine = replication::engine<std::uint64_t>;

[[nodiscard]] inline revision revision_of(std::int64_t of_etcd) {
  return revision(static_cast<std::uint64_t>(std::max<std::int64_t>(of_etcd, 0)));
}

/// Watches the source for an engine.
class change_feed {
 public:
  change_feed(key_span& source, std::int64_t after);

  /// Gives the engine the events of one message. False: none came in time. Throws start_over if the watch has ended.
  [[nodiscard]] bool read(engine& into, coro::duration timeout);

 private:
  void take(engine& into, const std::string& message);

  key_span& source_;
  const std::int64_t after_;
  std::unique_ptr<grpc_line> line_;
  bool has_begun_ = false;
};

} // namespace quorumd::mirror
