#pragma once

#include "daemon/api/etcd_gateway.hpp"
#include "daemon/api/port_observer.hpp"
#include "daemon/api/service.hpp"

#include <memory>

namespace quorumd::api::etcd {

class event_encoder;

/// Makes the gateway of one connection. All connections share the encoder.
[[nodiscard]] std::unique_ptr<etcd_gateway> make_json_gateway(service& s, etcd_gateway::host& host, http_routes& routes,
                                                              observer& log, event_encoder& events);

} // namespace quorumd::api::etcd
