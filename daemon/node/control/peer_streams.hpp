#pragma once

#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/control/peer_switch.hpp"
#include "daemon/node/group/group.hpp"
#include "wire/transport.hpp"

#include "daemon/node/control/environment.hpp"
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// The streams to the other members. It decides who may connect, and hands the events to the groups. Belongs to the
/// network loop, except for the functions of peer_registry.
class peer_streams final : public peer_registry, private wire::peer_handler {
 public:
  peer_streams(const wire::transport_options& o, const environment& outside);

  /// Makes wire::peer_handler::on_started_before() fatal. Call it before the transport starts.
  void end_if_started_before(std::string data_dir) { founder_dir_ = std::move(data_dir); }

  [[nodiscard]] wire::transport& transport() { return transport_; }
  /// The group gets its events from now on. Attach the first group before the transport starts.
  void attach(group& g);

  void admit(const membership& on_record, const std::vector<wire::member>& to_reach) override;
  void admit(log_index serial, const std::vector<wire::member>& to_reach) override;
  void refuse(node_id id, const std::string& reason) override;
  [[nodiscard]] std::vector<wire::member> reachable() const override;

 private:
  void on_peer_up(node_id id, const wire::peer_info& info) override;
  void on_peer_down(node_id id, const std::string& reason) override;
  void on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold hold) override;
  void on_peer_writable(node_id id, bool writable) override;
  void on_removed(node_id by, log_index at) override;
  void on_started_before(const std::string& address) override;
  void on_newcomer(std::string name, std::vector<std::string> addresses, bool may_add_itself,
                   std::function<void(wire::admission)> done) override;
  std::optional<std::string> check_incarnation(node_id id, incarnation seen, log_index members_index) override;

  const environment& outside_;
  const std::string name_;
  std::optional<std::string> founder_dir_;
  peer_switch groups_;
  group* first_ = nullptr; ///< it answers newcomers
  wire::transport transport_;

  mutable std::mutex members_mutex_; ///< held to copy a few numbers, at a handshake or when they change
  membership members_;
  std::vector<wire::member> reachable_;
};

} // namespace quorumd::node
