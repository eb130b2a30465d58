#pragma once

#include "config/config.hpp"
#include "consensus/storage/file.hpp"
#include "consensus/storage/storage_error.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/net.hpp"
#include "daemon/node/node.hpp"

#include <functional>
#include <string>

namespace quorumd::daemon {

struct join_seams {
  const coro::clock& clock;
  coro::network& network;
  coro::network& peer_network;
  coro::entropy& entropy;
  storage::file_system& files;
};

/// Gets the reason for each wait. `for_founders`: the node would begin a new cluster, but another member is missing.
using join_progress = std::function<void(const std::string& why, bool for_founders)>;

/// Fills in the cluster's identity from the data directory or, if that is new, from the member. Asks the member about
/// once a second until it lists the newcomer, and calls `waiting` meanwhile. Blocks. Fails if the data directory cannot
/// be used, or if the cluster is not the configured one.
[[nodiscard]] storage::result<void> find_cluster(const config::settings& settings, node::node_options& options,
                                                 join_seams s, const join_progress& waiting);

/// Fails if the data directory is new, and another of the first members knows that this member has started before.
/// Otherwise emptied members could begin a second cluster. A peer does not count if it does not answer soon, or belongs
/// to a cluster of another name. Blocks.
[[nodiscard]] storage::result<void> check_first_start(const config::settings& settings,
                                                      const wire::local_identity& self, join_seams s);

/// For cluster.auto_join. A new data directory begins a cluster only if every other listed member answers, and none
/// knows an earlier one. So a lost majority never begins again while a survivor is down. Otherwise as find_cluster().
[[nodiscard]] storage::result<void> found_or_join(const config::settings& settings, node::node_options& options,
                                                  join_seams s, const join_progress& waiting);

} // namespace quorumd::daemon
