#pragma once

#include "config/config.hpp"
#include "daemon/api/admin_socket.hpp"
#include "daemon/server/early_server.hpp"
#include "daemon/server/security.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace quorumd::daemon {

/// Speaks for a node that has no data yet, and waits for its cluster. A supervisor would kill it unless it answers
/// probes, and an operator asks `quorumd status` why it waits. It holds the ports until close().
class waiting_node {
 public:
  explicit waiting_node(const coro::clock& c)
      : clock_(c) {}

  /// The node reports errors when it opens the ports itself, so this leaves out those that fail.
  void open(const config::settings& s, coro::network& network, security& secured);
  void close();

  // From any thread.
  void set_reason(std::string why, bool awaits_founders);
  /// Whether it would begin a new cluster, and waits for another of the first members.
  [[nodiscard]] bool awaits_founders() const;

 private:
  /// The reason names other members, so it is only for the users of the admin socket.
  [[nodiscard]] client::status_row row(const std::string& name, bool tells_reason) const;

  const coro::clock& clock_;
  mutable std::mutex mutex_; ///< the thread of the recovery writes these two
  std::string reason_ = "it asks the other members";
  bool awaits_founders_ = false;

  api::admins allowed_;
  std::unique_ptr<api::admin_socket> socket_;
  std::optional<early_server> probes_;
  std::optional<early_server> admins_;
};

} // namespace quorumd::daemon
