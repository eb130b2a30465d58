#include "tests/sim/usage/route_settings.hpp"
#include "daemon/telemetry/logging.hpp"

#include "tests/sim/usage/proven_streams.hpp"

#include <algorithm>

namespace quorumd::sim {

route_settings::route_settings(cluster& c, prng p)
    : cluster_(c)
    , lacking_(p.pick(c.ids()))
    , all_{.domains = {domain},
           .ports = {{"", common_port, true}},
           .asks_certificates = true,
           .default_closed = c.the_plan().closes_default,
           .default_certificates = {default_certificate}} {
  for (std::size_t n = 0; n != tenants; ++n) all_.ports.push_back({tenant_name(n), tenant_port(n), true});
  fewer_ = all_;
  if (p.coin()) fewer_.domains.clear();
  if (p.coin()) fewer_.ports.resize(1);
  if (p.coin()) fewer_.asks_certificates = false;
  if (p.coin()) fewer_.default_closed = false;
  telemetry::set_log_level(config::log_level::error); // a full disk makes routes_file warn
  c.add_listener(*this);
}

bool route_settings::is_informed(node_id id) const {
  if (!cluster_.machine_of(id).runs()) return false;
  const auto known = cluster_.the_process(id).routes().now();
  return id != lacking_ || !known->others.empty();
}

void route_settings::starting(node_id id, process& p) {
  p.share_routes(of(id));
  p.extend(*this);
}

void route_settings::listen(node_id id, api::client_port& port, coro::network& n, coro::loop& l) {
  for (const client::port_route& r : of(id).ports)
    port.serve_keyspace(with_handshakes(n.listen(l, {name_of(id), r.port}).value(), of(id).asks_certificates),
                        r.keyspace);
}

} // namespace quorumd::sim
