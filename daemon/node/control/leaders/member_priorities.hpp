#pragma once

#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/protocol/timetable.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

namespace quorumd::node {

/// The priority of each member at a given time: by its timetable, or else its usual one.
class member_priorities {
 public:
  /// The observer hears once of each timetable that this machine cannot follow.
  explicit member_priorities(observer& o)
      : observer_(o) {}

  /// Reads the timetables that have changed.
  void follow(const member_records& records);
  /// The default priority if the node is no member.
  [[nodiscard]] std::uint8_t of(node_id id, std::chrono::milliseconds calendar_time) const;

 private:
  struct known {
    std::uint8_t usual = client::priority_default;
    std::string text;
    client::timetable by_clock;
  };

  observer& observer_;
  std::map<node_id, known> members_;
};

} // namespace quorumd::node
