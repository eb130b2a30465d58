#pragma once

#include "config/config.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/server/audit_log.hpp"
#include "daemon/telemetry/logging.hpp"
#include "daemon/telemetry/repeat_filter.hpp"
#include "wire/handshake.hpp"
#include "wire/transport.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::daemon {

/// Writes events of the node, the peer streams and the client port to the log. May be called from any loop. Repeated
/// lines become rarer and include how many were omitted.
class log_observer final : public node::observer, public wire::peer_observer, public api::observer {
 public:
  /// `configured` has the settings of this node's configuration, which can differ from the cluster's.
  log_observer(const std::vector<wire::member>& members, const kv::settings& configured, audit_log& audit,
               bool as_etcd = false, bool by_charter = false, const config::runtime_settings& runtime = {});

  /// Before the node runs: the function learns, on the group's loop, whether this member leads.
  void on_leading(std::function<void(bool)> f) { on_leading_ = std::move(f); }

  void audited(const node::audit_record& r) override;
  void role_changed(const raft::soft_state& s) override;
  void snapshot_taken(log_index index, std::uint64_t bytes) override;
  void snapshot_failed(const std::string& why) override;
  void log_damaged(const std::string& what) override;
  void log_end_lost(const std::string& what) override;
  void lacks_entries(bool lacks) override;
  void snapshot_sending(node_id to, log_index index) override;
  void snapshot_send_ended(node_id to, log_index index, const std::string& why) override;
  void snapshot_ordered(node_id by, node_id to, log_index at_least) override;
  void snapshot_order_ended(node_id by, node_id to, const std::string& why) override;
  void snapshot_installed(log_index index) override;
  void incarnation_recorded(node_id member, incarnation i) override;
  void members_known(const std::vector<wire::member>& all) override;
  void members_changed(const node::roster& now) override;
  void member_refused(node_id member, const std::string& why) override;
  void handing_over(node_id to, const std::string& why) override;
  void timetable_unusable(node_id member, const std::string& why) override;
  void patience_changed(std::chrono::microseconds before, const client::timing_report& now) override;
  void settings_changed(const kv::settings& s) override;
  void corrupt(const std::string& why) override;
  void corruption_marker_failed(const std::string& why) override;
  void ordering_changed(const std::string& what) override;
  void ordering_trouble(const std::string& what) override;
  void group_changed(group_id group, const std::string& what) override;
  void group_trouble(group_id group, const std::string& what) override;
  void space_changed(bool accepting, const std::string& detail) override;
  void memory_full(const std::string& why) override;
  void quota_nearly_used(bool is, std::uint64_t stored_bytes, std::uint64_t quota_bytes) override;
  void history_spared(std::string_view keyspace, revision deletion) override;
  void keyspace_nearly_full(const std::string& name, bool is) override;

  void on_dial_failed(node_id id, const std::string& address, const std::string& reason) override;
  void on_handshake_refused(node_id id, const std::string& remote, const std::string& reason) override;
  void on_refused_by_peer(node_id id, const std::string& remote, const std::string& reason) override;
  void on_stream_began(node_id id, const std::string& remote) override;
  void on_stream_ended(node_id id, const std::string& remote, const std::string& reason) override;
  void on_bad_frame(node_id id, const std::string& remote, const std::string& reason) override;
  void on_stream_replaced(node_id id, const std::string& remote, const std::string& reason) override;
  void on_accept_failed(const std::string& reason) override;

  void bad_client(const std::string& remote, const std::string& why) override;
  void slow_client(const std::string& remote, std::size_t queued_bytes) override;
  void answers_dropped(const std::string& remote, std::size_t count) override;
  void slow_request(const api::request_report& r) override;
  void deletion_answered(const api::request_report& r, std::uint64_t keys, revision at) override;
  void denied(const std::string& who) override;
  void accept_failed(const std::string& where, const std::string& why) override;
  void too_many(const std::string& remote) override;

 private:
  /// The member's name, or "an unknown node" if the id is 0.
  [[nodiscard]] std::string name(node_id id) const;

  /// Logs the line, unless repeat_filter omits it.
  void say(telemetry::severity level, std::string_view subject, telemetry::log_event e);

  mutable std::mutex mutex_; ///< several loops read the names, and one changes them
  std::map<node_id, std::string> names_;
  const kv::settings configured_;
  const config::runtime_settings runtime_;
  audit_log& audit_;
  const bool as_etcd_;
  const bool by_charter_;
  std::function<void(bool)> on_leading_;
  telemetry::repeat_filter repeats_;
  bool idle_patience_ = false; ///< the patience is that for an idle leader; only for the group's loop
};

/// Logs where the configuration disagrees with the recovered members. `difference`: see node::members_differ().
void warn_about_members(const config::settings& s, const wire::local_identity& self, const std::string& difference);

} // namespace quorumd::daemon
