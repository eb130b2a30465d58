#include "daemon/protocol/timing_report.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace quorumd::client {

const char* name_of(timing_mode mode) {
  static constexpr std::array names{"fixed", "advise", "measured"};
  return names.at(static_cast<std::size_t>(mode));
}

const char* name_of(patience_reason reason) {
  static constexpr std::array names{"configured", "late", "calm", "false_election", "idle", "followers"};
  return names.at(static_cast<std::size_t>(reason));
}

std::string reason_text(const timing_report& r) {
  switch (r.reason) {
  case patience_reason::configured:
    return r.mode == timing_mode::measured ? "a new leader starts from raft.election_timeout"
                                           : "raft.election_timeout sets it";
  case patience_reason::late:
    return "the leader was heard " + timeout_text(std::max(r.line.largest, r.line.percentile)) + " late";
  case patience_reason::calm:
    return "the network is stable";
  case patience_reason::false_election:
    return "a leader was replaced although it was well";
  case patience_reason::idle:
    return "the leader is idle and speaks less often";
  case patience_reason::followers:
    return "a follower needs that much";
  }
  return {};
}

std::string timeout_text(std::chrono::microseconds time) {
  const double ms = static_cast<double>(time.count()) / 1000;
  char text[32];
  if (ms < 1)
    std::snprintf(text, sizeof text, "%.1fms", ms);
  else if (ms < 1000)
    std::snprintf(text, sizeof text, "%.0fms", ms);
  else
    std::snprintf(text, sizeof text, "%.4gs", ms / 1000);
  return text;
}

} // namespace quorumd::client
