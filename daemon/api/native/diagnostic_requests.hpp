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
  /// The session's writer. These replies come between two reads, so nothing else wakes it.
  class writer {
   public:
    [[nodiscard]] virtual bool can_write() const = 0;
    virtual void write_soon() = 0;

   protected:
    ~writer() = default;
  };

  /// Without `reports` or `profiles`, it refuses their requests.
  diagnostic_requests(service& s, direct_replies& replies, writer& w, reporter* reports, profiler* profiles)
      : service_(s)
      , replies_(replies)
      , writer_(w)
      , reports_(reports)
      , profiles_(profiles) {}

  void take_metrics(std::uint64_t id);
  void take_profile(std::uint64_t id, const client::profile_request& p);
  /// Ends this session's profile early.
  void cancel();

 private:
  service& service_;
  direct_replies& replies_;
  writer& writer_;
  reporter* const reports_;
  profiler* const profiles_;
};

} // namespace quorumd::api
