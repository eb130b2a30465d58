#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/event.hpp"
#include "coro/fatal.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"
#include "coro/worker.hpp"
#include "daemon/node/accounts/account_service.hpp"
#include "daemon/node/administration/incarnation_recorder.hpp"
#include "daemon/node/administration/member_admin.hpp"
#include "daemon/node/administration/member_relay.hpp"
#include "daemon/node/administration/member_tracker.hpp"
#include "daemon/node/administration/succession.hpp"
#include "daemon/node/admission.hpp"
#include "daemon/node/fatal_latch.hpp"
#include "daemon/node/group_options.hpp"
#include "daemon/node/leases/lease_service.hpp"
#include "daemon/node/log_driver.hpp"
#include "daemon/node/measuring/stage_recorder.hpp"
#include "daemon/node/members/leader_presence.hpp"
#include "daemon/node/members/node_observer.hpp"
#include "daemon/node/members/peer_map.hpp"
#include "daemon/node/raft_proposer.hpp"
#include "daemon/node/raft_view.hpp"
#include "daemon/node/reads/read_path.hpp"
#include "daemon/node/recovery/entry_lender.hpp"
#include "daemon/node/requests/pending_table.hpp"
#include "daemon/node/requests/request_queue.hpp"
#include "daemon/node/requests/sink_set.hpp"
#include "daemon/node/snapshots/snapshot_service.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/readiness.hpp"
#include "daemon/node/state/store_quota.hpp"
#include "daemon/node/state/watches.hpp"
#include "daemon/node/status/consistency.hpp"
#include "daemon/node/status/status_collector.hpp"
#include "daemon/node/timing/timing_service.hpp"
#include "daemon/node/upkeep/cluster_settings.hpp"
#include "daemon/node/upkeep/feature_levels.hpp"
#include "daemon/node/upkeep/history_limits.hpp"
#include "daemon/node/upkeep/session_time.hpp"
#include "daemon/node/writes/forward_replies.hpp"
#include "daemon/node/writes/forwarder.hpp"
#include "daemon/node/writes/write_failures.hpp"
#include "daemon/node/writes/write_path.hpp"
#include "wire/peer_sender.hpp"

#include <array>
#include <functional>
#include <string>
#include <vector>

namespace quorumd::node {

/// The surroundings of a group.
struct group_seams {
  coro::loop& loop;
  storage::wal& wal;
  snapshot_place snapshots;
  wire::peer_sender& transport;
  coro::worker& snapshot_worker;
  node::observer& observer;
  coro::fatal_hook& fatal;
  /// Ends the stream of a member whose data directory is not the one on record.
  std::function<void(node_id, const std::string& reason)> refuse;
  /// The members on record, or those to reach, may have changed.
  std::function<void(const membership&, const std::vector<wire::member>& reachable)> members_changed;
  /// Null: requests with passwords are refused.
  password_hasher* passwords = nullptr;
  /// Reports that the state is corrupt (why), or sound again (empty). Must survive a restart.
  std::function<void(const std::string& why)> corrupt;
};

/// One object for each job of a group, connected with each other. `group` calls them in the order of a turn; none of
/// them knows the group. Belongs to the group's loop.
struct group_parts {
  /// `judged` hears at every comparison of the members' states whether this node's is corrupt (why) or not (empty).
  /// `later` runs a function in the next turn.
  group_parts(const group_options& o, const group_seams& s, coro::event& wake, const raft::initial_state& recovered,
              applier::state first, std::function<void(const std::string& why)> judged,
              std::function<void(std::function<void()>)> later);
  group_parts(const group_parts&) = delete;
  group_parts& operator=(const group_parts&) = delete;
  ~group_parts();

  /// Changes the members, if this node leads and the caller may do it.
  void change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                      member_admin::receiver done);
  /// Returns a receiver that also reports the outcome to the audit log.
  [[nodiscard]] member_admin::receiver with_audit(const credentials_ref& by, audit_record r,
                                                  member_admin::receiver done);

  // Several parts use these.
  raft::core core;
  raft::soft_state soft;            ///< as it was announced last
  std::string corrupt;              ///< why this node's state is corrupt; empty if it is not
  coro::time_point passes_on_until; ///< a former leader still accepts forwarded writes until then
  peer_map peers;
  leader_presence leader;
  coro::task_group tasks;
  fatal_latch fatal;
  raft_proposer proposer;
  raft_view view;
  stage_recorder stages;
  sink_set sinks;
  timing_service timing;

  // Requests and the state.
  write_failures failures;
  pending_table pending;
  applier state;
  readiness ready;
  node::watches watches;
  store_quota quota;
  forward_replies replies;
  forwarder forwards;
  write_path writes;
  account_service accounts;
  lease_service leases;
  read_path reads;
  /// Every place where requests wait, in the order in which they are given up.
  const std::array<request_queue*, 6> queues{&accounts, &pending, &forwards, &reads, &leases, &writes};

  // Members.
  incarnation_recorder incarnations;
  member_admin admin;
  member_tracker tracker;
  member_relay relay;
  succession successor;
  status_collector status;
  node::consistency consistency;
  admission door;

  // The log, and what the leader does by itself.
  snapshot_service snapshots;
  log_driver log;
  entry_lender lender;
  feature_levels levels;
  cluster_settings settings;
  session_time sessions;
  history_limits history;
};

} // namespace quorumd::node
