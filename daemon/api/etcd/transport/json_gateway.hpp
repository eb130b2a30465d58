#pragma once

#include "daemon/api/etcd/transport/etcd_gateway.hpp"
#include "daemon/api/http/http_routes.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/api/session/emulated.hpp"
#include "daemon/api/session/service.hpp"

#include <memory>
#include <utility>

namespace quorumd::api::etcd {

class event_encoder;

/// Makes the gateway of one connection. All connections share the encoder.
[[nodiscard]] std::unique_ptr<etcd_gateway> make_json_gateway(service& s, etcd_gateway::host& host, http_routes& routes,
                                                              observer& log, event_encoder& events);

/// The paths that the emulated version of etcd has.
class known_paths final : public etcd_paths {
 public:
  explicit known_paths(emulated_etcd as)
      : as_(std::move(as)) {}

  [[nodiscard]] bool has_call(std::string_view path) const override;
  [[nodiscard]] std::optional<refusal> refusal_of(std::string_view path) const override;
  [[nodiscard]] std::string_view grpc_type_of(std::string_view grpc_path) const override;

 private:
  const emulated_etcd as_;
};

} // namespace quorumd::api::etcd
