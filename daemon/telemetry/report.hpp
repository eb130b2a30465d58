#pragma once

#include "consensus/storage/wal.hpp"
#include "daemon/api/session/session_metrics.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/common/measuring/group_metrics.hpp"
#include "daemon/node/keyspace/keyspace_set.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/links.hpp"
#include "daemon/protocol/metrics.hpp"
#include "wire/handshake.hpp"
#include "wire/transport.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::telemetry {

/// The measurements of one node, before they get their names.
struct raw_report {
  node::group_metrics group;
  node::group_mailboxes mailboxes;
  node::queue_depths depths;
  client::status_row row; ///< the status of this node
  kv::operation_counts operations;
  std::size_t watches = 0;
  std::size_t leases = 0;
  std::uint64_t auth_revision = 0;
  bool learner = false;
  bool full = false;                         ///< puts are refused for lack of space
  bool nearly_full = false;                  ///< the store uses four fifths of its quota
  bool corrupt = false;                      ///< this member's data differs from the majority's
  std::vector<client::condition> conditions; ///< the cluster's, as this member has last assessed them
  client::links_reply links;
  std::optional<node::keyspace_totals> keyspaces;   ///< nothing: the cluster never had one besides `default`
  std::map<group_id, std::uint64_t> leader_changes; ///< without the first group
  api::session_metrics sessions;
  storage::log_metrics log;
  storage::wal_stats log_stats;
  std::vector<wire::peer_counters> peers;
  std::vector<std::pair<std::string, metrics::histogram>> lags; ///< the loop's name and its lag
  std::size_t connections = 0;
  std::size_t requests = 0;
  std::size_t exposed_ports = 0;           ///< reached from other machines without TLS
  std::int64_t certificate_days_left = -1; ///< until this node's certificate expires; -1: it has none
};

/// Names all measurements. docs/reference/metrics.md lists the names. The command line prints them in this order.
[[nodiscard]] client::metrics_reply named(const raw_report& r, const wire::local_identity& self);

/// The resources that the process uses. Zero if the system does not provide a value.
struct process_use {
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t cpu_nanoseconds = 0;
  std::uint64_t open_files = 0;
  std::uint64_t files_max = 0;           ///< maximum number of open files
  std::uint64_t started_nanoseconds = 0; ///< since 1970
};
[[nodiscard]] process_use use_of_process();

} // namespace quorumd::telemetry
