#pragma once

#include "daemon/api/session/emulated.hpp"
#include "daemon/protocol/metrics.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace quorumd::api {

/// Returns the label `grpc_type` for a path such as `/etcdserverpb.KV/Put`.
using grpc_type_lookup = std::function<std::string_view(std::string_view)>;

/// The node's measurements under etcd's names, in Prometheus' text format. It has those names that dashboards and
/// alerts use and that make sense here; docs/reference/etcd-compatibility.md lists them.
[[nodiscard]] std::string etcd_metrics_text(const client::metrics_reply& m, const emulated_etcd& as,
                                            const grpc_type_lookup& type_of);
/// The metrics that every Prometheus client has of its process.
[[nodiscard]] std::string process_metrics_text(const client::metrics_reply& m);
/// etcd's /debug/vars, in JSON.
[[nodiscard]] std::string etcd_variables_text(const client::metrics_reply& m);

} // namespace quorumd::api
