#include "daemon/protocol/timing_report.hpp"

#include <array>
#include <utility>

namespace quorumd::client {

const char* name_of(timing_mode mode) {
  static constexpr std::array names{"fixed", "advise", "measured"};
  return names.at(static_cast<std::size_t>(mode));
}

const char* name_of(patience_reason reason) {
  static constexpr std::array names{"configured", "late", "calm", "false_election", "idle", "followers"};
  return names.at(std::to_underlying(reason));
}

} // namespace quorumd::client
