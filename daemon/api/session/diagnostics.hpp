#pragma once

#include "coro/loop.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/protocol/metrics.hpp"
#include "daemon/protocol/protocol.hpp"

#include <functional>
#include <optional>
#include <string>

namespace quorumd::api {

/// Collects the measurements of this node. Any loop may call it.
class reporter {
 public:
  using receiver = std::function<void(const client::metrics_reply&)>;

  virtual ~reporter() = default;
  /// Calls `done` once, later, on the loop `back`. False: too many collections are in flight, and `done` is not called.
  /// The client port serves metrics without a user, so it must not name tenants.
  [[nodiscard]] virtual bool report(coro::loop& back, bool names_tenants, receiver done) = 0;
};

/// Takes profiles of this process. Any loop may call it.
class profiler {
 public:
  struct outcome {
    std::string error; ///< empty on success
    std::string note;  ///< describes the profile, for a person
    std::string bytes;
  };
  using receiver = std::function<void(const outcome&)>;

  virtual ~profiler() = default;
  /// Starts a profile, and calls `done` once on the loop `back` when it is complete. Returns the reason if it cannot
  /// start. Only one profile runs at a time.
  [[nodiscard]] virtual std::optional<std::string> begin(const void* who, client::profile_request what,
                                                         coro::loop& back, receiver done) = 0;
  /// Ends the profile early if it belongs to `who`. `done` is called all the same.
  virtual void cancel(const void* who) = 0;
};

/// An answered request, for the log.
struct request_report {
  client::client_row client;
  node::request_subject subject;
  std::size_t request_bytes = 0;
  std::size_t reply_bytes = 0;
  coro::duration took{};
  std::pair<coro::duration, node::request_stage> longest{};
  bool failed = false;
};

/// Events of the client port that belong in a log. Called on the loops of the connections.
class observer {
 public:
  virtual ~observer() = default;
  /// A client broke the protocol. Its connection is closed.
  virtual void bad_client(const std::string& /*remote*/, const std::string& /*why*/) {}
  /// A client did not read its replies, and they passed their limit. Its connection is closed.
  virtual void slow_client(const std::string& /*remote*/, std::size_t /*queued_bytes*/) {}
  /// So many commands of a client were applied, and it got wire::reply_dropped in place of their answers.
  virtual void answers_dropped(const std::string& /*remote*/, std::size_t /*count*/) {}
  // These two are called on the group's loop.
  virtual void slow_request(const request_report&) {}
  /// A large deletion, or one that has emptied the keyspace.
  virtual void deletion_answered(const request_report&, std::uint64_t /*keys*/, revision) {}
  /// The user may not use the admin socket.
  virtual void denied(const std::string& /*who*/) {}
  virtual void accept_failed(const std::string& /*where*/, const std::string& /*why*/) {}
  /// A connection was refused because limits.clients_max is reached.
  virtual void too_many(const std::string& /*remote*/) {}
};

} // namespace quorumd::api
