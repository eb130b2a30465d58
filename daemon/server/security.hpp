#pragma once

#include "config/config.hpp"
#include "coro/net.hpp"
#include "daemon/server/listeners.hpp"
#include "daemon/server/reload.hpp"
#include "wire/tls/context.hpp"
#include "wire/tls/network.hpp"
#include "wire/tls/watched_files.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::daemon {

/// The node's TLS: which files serve which port, and that they are read again when they change. Its functions are the
/// main thread's; what it gives out is for any loop, and lives no longer than this.
class security {
 public:
  /// `plain` carries the encrypted bytes.
  explicit security(coro::network& plain)
      : plain_(plain) {}

  /// Reads the files; an empty text, or why the node cannot start with them. With `began_plain` and
  /// tls.members_by_url, members that have no URLs are dialed without TLS.
  [[nodiscard]] std::string open(const config::settings& s, bool began_plain = false);
  /// Reads them again, as these settings name them. If one cannot be used, the report says why and all earlier ones
  /// stay in force. tls.clients, tls.members and tls.metrics stay as they were.
  void reload(const config::tls_settings& s, reloaded& out);
  /// To be called every now and then: reads files that have changed, and warns of certificates that expire.
  void look(reloaded& out);
  [[nodiscard]] bool any() const { return workers_ != nullptr; }

  /// For the members' transport, and to ask a member at its client port.
  [[nodiscard]] coro::network& members() { return members_ ? *members_ : plain_; }
  [[nodiscard]] coro::network& clients() { return clients_ ? *clients_ : plain_; }
  /// Adds TLS if the listener has it.
  [[nodiscard]] std::unique_ptr<coro::acceptor> secure(std::unique_ptr<coro::acceptor> a, const client_listener& l);

  /// Days until this node's certificate expires, 0 once it has; -1 without one. From any thread.
  [[nodiscard]] const std::atomic<std::int64_t>& days_left() const { return days_left_; }

 private:
  /// The files of one port, or of one kind of dial.
  struct role {
    tls::context_options (*options)(const config::tls_settings&);
    std::shared_ptr<tls::live_context> live;
  };

  [[nodiscard]] std::shared_ptr<const tls::live_context>
  use(tls::context_options (*options)(const config::tls_settings&), std::string& wrong);
  [[nodiscard]] std::string read_all(const config::tls_settings& s);
  [[nodiscard]] std::string check_own_name(const config::tls_settings& s) const;
  /// Those of all roles, each once.
  [[nodiscard]] std::vector<std::string> warnings() const;
  void watch_files();
  void count_days();

  coro::network& plain_;
  std::string name_; ///< this node's
  std::string host_; ///< where members reach it; empty if it has several addresses
  config::tls_settings settings_;
  // Members have threads of their own, so that they never wait for the handshakes of clients.
  std::unique_ptr<tls::handshake_workers> workers_;
  std::unique_ptr<tls::handshake_workers> members_port_worker_;
  std::unique_ptr<tls::handshake_workers> dial_worker_; ///< only this node gives it work
  std::vector<role> roles_;
  std::shared_ptr<const tls::live_context> client_port_;
  std::shared_ptr<const tls::live_context> metrics_port_;
  std::unique_ptr<coro::network> members_;
  std::unique_ptr<coro::network> clients_;
  tls::watched_files files_;
  std::chrono::steady_clock::time_point warned_{};
  std::atomic<std::int64_t> days_left_{-1};
};

/// A warning for each port that is reached from elsewhere without TLS.
[[nodiscard]] std::vector<std::string> exposures(const config::settings& s);

} // namespace quorumd::daemon
