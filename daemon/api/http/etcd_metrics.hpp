#pragma once

#include "daemon/client/metrics.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace quorumd::api {

/// Returns the label `grpc_type` for a path such as `/etcdserverpb.KV/Put`.
using grpc_type_lookup = std::function<std::string_view(std::string_view)>;

/// The node's measurements under etcd's names, in Prometheus' text format. It has those names that dashboards and
/// alerts use and that make sense here; docs/etcd-compatibility.md lists them. `version` is the version of etcd that
/// the node answers as.
[[nodiscard]] std::string etcd_metrics_text(const client::metrics_reply& m, std::string_view version,
                                            const grpc_type_lookup& type_of);
/// The metrics that every Prometheus client has of its process.
[[nodiscard]] std::string process_metrics_text(const client::metrics_reply& m);

} // namespace quorumd::api
