#pragma once

#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/api/session/service.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>
#include <list>
#include <memory>

namespace quorumd::api {

/// Requests of one session that wait for changes of keys. Each is answered once, with the first changes or when its
/// time is up. Belongs to the group's loop. It may outlive the session for a moment.
class watch_waits : public std::enable_shared_from_this<watch_waits> {
 public:
  explicit watch_waits(reply_outbox& outbox);
  watch_waits(const watch_waits&) = delete;
  watch_waits& operator=(const watch_waits&) = delete;
  ~watch_waits();

  void begin(node::keyspace& space, const node::reply_to& to, const node::credentials_ref& by, client::watch_request w);
  /// Continues requests that the client's budget held back.
  void resume(node::keyspace& space);
  /// Answers all waiting requests with what they have, also those whose rights are still being checked.
  void end_all();

 private:
  class wait;

  reply_outbox& outbox_;
  std::list<std::unique_ptr<wait>> waits_;
  bool has_ended_ = false;
};

/// Passes a session's watch requests to its watch_waits on the group's loop. Belongs to the connection's loop.
class watch_requests {
 public:
  explicit watch_requests(service& s)
      : service_(s)
      , waits_(std::make_shared<watch_waits>(s.outbox())) {}

  void take(std::uint64_t id, const node::credentials_ref& by, const client::watch_request& w);
  /// The client's budget admits replies again.
  void resume();
  /// Answers all waiting requests. Otherwise they would keep the session until their time is up.
  void end_all();

 private:
  service& service_;
  const std::shared_ptr<watch_waits> waits_;
};

} // namespace quorumd::api
