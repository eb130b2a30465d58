#pragma once

#include <string>

namespace quorumd::api {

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
  /// The user may not use the admin socket.
  virtual void denied(const std::string& /*who*/) {}
  virtual void accept_failed(const std::string& /*where*/, const std::string& /*why*/) {}
  /// A connection was refused because limits.clients_max is reached.
  virtual void too_many(const std::string& /*remote*/) {}
};

} // namespace quorumd::api
