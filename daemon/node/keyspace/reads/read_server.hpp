#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/requests/fair_queue.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/sink_set.hpp"

#include <cstddef>
#include <utility>

namespace quorumd::node {

/// Schedules reads whose index is applied. Each client has a lane, and the lanes take turns by the bytes of their
/// replies. A reply is made only when its client has room for it: until then a small request waits, not a large reply.
/// The reads of a client that has left are dropped.
///
/// Belongs to the group's loop.
class read_server {
 public:
  /// The result of one slice of a read.
  struct slice {
    std::size_t bytes = 0; ///< the reply's, or the equivalent of the work
    bool done = true;      ///< the read is answered
    bool waits = false;    ///< the read has not begun, because its client has no room for the reply
  };

  /// The cost of a read in addition to the bytes of its reply, in bytes.
  static constexpr std::size_t read_cost = 512;
  /// Reads that have begun and are not done. Each keeps what it has found so far.
  static constexpr std::size_t begun_max = 16;

  explicit read_server(sink_set& sinks)
      : sinks_(sinks) {}

  void add(read_request r) { queue_.add(std::move(r)); }
  /// The read whose turn it is; null if none can go on. Do one slice of it, and then call served().
  [[nodiscard]] read_request* next();
  void served(read_request& r, const slice& s);
  /// Whether a read waits for its turn.
  [[nodiscard]] bool has_work() { return queue_.next() != nullptr; }
  /// A client has room again.
  void room_returned() { queue_.unblock(); }

  /// Reads that have begun start again, because the state is replaced.
  void begin_anew();
  /// `detail` says why the state keeps reads waiting, if that is known.
  void expire(coro::time_point now, std::string_view detail = {});
  void clear(request_errc why);
  [[nodiscard]] std::size_t size() const { return queue_.size(); }

 private:
  sink_set& sinks_;
  fair_queue<read_request> queue_;
  std::size_t begun_ = 0;
};

} // namespace quorumd::node
