#pragma once

#include "daemon/api/http/http_request.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/api/session/service.hpp"

#include <cstdint>

namespace quorumd::api {

/// Serves /metrics and /debug/vars. Belongs to the connection's loop.
class metrics_endpoint {
 public:
  /// `source` is null if there are no metrics.
  metrics_endpoint(service& s, http_responder& client, const etcd_paths& paths, reporter* source)
      : service_(s)
      , client_(client)
      , paths_(paths)
      , reporter_(source) {}

  enum class form : std::uint8_t { prometheus, variables };
  void serve(std::int32_t id, form f);

 private:
  void respond(std::int32_t id, form f, const client::metrics_reply& m);

  service& service_;
  http_responder& client_;
  const etcd_paths& paths_;
  reporter* const reporter_;
};

} // namespace quorumd::api
