#pragma once

#include "daemon/api/native/watch_waits.hpp"
#include "daemon/api/service.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>
#include <memory>

namespace quorumd::api {

/// Passes a session's watch requests to its watch_waits on the group's loop. Belongs to the connection's loop.
class watch_requests {
 public:
  explicit watch_requests(service& s)
      : service_(s)
      , waits_(std::make_shared<watch_waits>(s.outbox())) {}

  void take(std::uint64_t id, const node::credentials_ref& by, const client::watch_request& w);
  /// The client has room for replies again.
  void resume();
  /// Answers all waiting requests. Otherwise they would keep the session until their time is up.
  void end_all();

 private:
  service& service_;
  const std::shared_ptr<watch_waits> waits_;
};

} // namespace quorumd::api
