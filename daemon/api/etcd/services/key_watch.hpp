#pragma once

#include "daemon/api/etcd/calls/call_steps.hpp"
#include "daemon/api/etcd/calls/response_stream.hpp"
#include "daemon/api/etcd/encoding/event_encoder.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

namespace etcdserverpb {
class WatchResponse;
}

namespace quorumd::api::etcd {

/// Watches keys for a Lock or Election call, and wakes the call's coroutine when they change. Belongs to the
/// connection's loop.
class key_watch {
 public:
  /// A key or range to watch.
  struct interest {
    std::string_view key;
    std::string_view end{};
    std::int64_t from = 0;
    bool no_put = false;
    bool no_delete = false;
  };

  key_watch(call_steps& steps, event_encoder& events)
      : steps_(steps)
      , events_(events) {}

  /// stop() must follow before the next start(), and before the call ends. A refusal fails the call.
  void start(std::initializer_list<interest> all);
  void stop();
  /// Takes a response from the group.
  void take(const staged& s);
  /// The budget may allow responses again.
  void capacity_freed() {
    if (stream_) stream_->capacity_freed();
  }

  /// Whether events came, or the watch ended by itself so that the keys must be read again.
  [[nodiscard]] bool has_news() const { return !responses_.empty() || ended_; }
  /// Removes the oldest response with events. False: there is none.
  [[nodiscard]] bool next(etcdserverpb::WatchResponse& into);

 private:
  call_steps& steps_;
  event_encoder& events_;
  std::shared_ptr<response_stream> stream_;
  std::int64_t first_id_ = 1; ///< the first watch id of the current stream; earlier ones are stale
  std::int64_t next_id_ = 1;
  std::deque<std::string> responses_;                             ///< those that have events
  reservation memory_{steps_.the_service().budget().reply_bytes}; ///< for those responses, until stop()
  bool ended_ = false;
};

} // namespace quorumd::api::etcd
