#pragma once

#include "config/config.hpp"
#include "coro/net.hpp"
#include "daemon/node/hotstuff/hotstuff_options.hpp"
#include "wire/tls/network.hpp"

#include <memory>
#include <optional>
#include <string>

namespace quorumd::daemon {

/// The charter and the key of a HotStuff member, and its network to the other members. That network always uses TLS.
class chartered_member {
 public:
  /// Reads the files. Returns why the node cannot start with them; empty if it can.
  [[nodiscard]] std::string open(const config::settings& s, storage::file_system& files, coro::network& plain);

  /// Nothing in a Raft cluster.
  [[nodiscard]] const std::optional<node::charter_options>& options() const { return options_; }
  [[nodiscard]] coro::network* network() const { return network_.get(); }

 private:
  std::optional<node::charter_options> options_;
  std::unique_ptr<tls::handshake_workers> port_worker_;
  std::unique_ptr<tls::handshake_workers> dial_worker_;
  std::unique_ptr<coro::network> network_;
};

} // namespace quorumd::daemon
