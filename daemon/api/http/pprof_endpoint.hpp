#pragma once

#include "daemon/api/http/http_exchange.hpp"
#include "daemon/api/profiler.hpp"
#include "daemon/api/service.hpp"

#include <string>
#include <string_view>

namespace quorumd::api {

/// Serves profiles of this process under /debug/pprof, as Go's programs do. Belongs to the connection's loop.
class pprof_endpoint {
 public:
  struct request {
    std::string path;
    std::string query;
    bool is_read = false;        ///< GET or HEAD
    bool foreign_origin = false; ///< from a web page that may not call this node
  };

  /// `source` is null if this client may take no profile.
  pprof_endpoint(service& s, http_exchange& exchange, profiler* source)
      : service_(s)
      , exchange_(exchange)
      , profiler_(source) {}

  [[nodiscard]] static bool has_path(std::string_view path);

  void serve(const request& r);
  [[nodiscard]] bool is_profiling() const { return profiling_; }
  /// Ends this client's profile early, if there is one.
  void cancel();

 private:
  void serve_if_auth_is_off(const request& r);
  void serve_permitted(const request& r);
  void begin_profile(const client::profile_request& profile);

  service& service_;
  http_exchange& exchange_;
  profiler* const profiler_;
  bool profiling_ = false;
};

} // namespace quorumd::api
