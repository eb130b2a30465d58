#pragma once

#include "daemon/cli/framework/views/node_metrics.hpp"

#include <string>

namespace quorumd::cli {

/// The output of `quorumd latency` for one node: where its puts and reads spent their time, with bars, and the work of
/// its disk, peers and loops. Covers the time since `earlier`; null: since the node's start.
[[nodiscard]] std::string latency_table(const node_sight& n, const client::metrics_reply* earlier);

/// The output of `quorumd profile mailbox`: the mailboxes and loops of a node, as text and as JSON.
[[nodiscard]] std::string mailbox_table(const node_sight& n, const client::metrics_reply* earlier);
[[nodiscard]] std::string mailbox_json(const node_sight& n, const client::metrics_reply* earlier);

/// The same as latency_table() as JSON: every distribution with its quantiles, and every reading.
[[nodiscard]] std::string latency_json(const std::vector<node_sight>& now, const std::vector<node_sight>& earlier);

} // namespace quorumd::cli
