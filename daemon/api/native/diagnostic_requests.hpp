#pragma once

#include "daemon/api/native/direct_replies.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/api/session/service.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>

namespace quorumd::api {

/// Answers a session's requests for measurements and profiles, which do not need the group. Belongs to the connection's
/// loop.
class diagnostic_requests {
 public:
  /// Without `reports` or `profiles`, it refuses their requests.
  diagnostic_requests(service& s, direct_replies& replies, reporter* reports, profiler* profiles)
      : service_(s)
      , replies_(replies)

      , reports_(reports)
      , profiles_(profiles) {}

  void take_metrics(std::uint64_t id);
  void take_profile(std::uint64_t id, const client::profile_request& p);
  /// Ends this session's profile early.
  void cancel();

 private:
  service& service_;
  direct_replies& replies_;

  reporter* const reports_;
  profiler* const profiles_;
};

} // namespace quorumd::api
