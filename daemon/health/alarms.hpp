#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/health/rows.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace quorumd::health {

struct raised_alarm {
  alarm what;
  std::string reason;
  bool is_of_tenant = false; ///< `default` is not affected, so its etcd clients must not see the alarm
};

/// The name in `quorumd alarm list`, such as NOSPACE.
[[nodiscard]] std::string_view name_of(alarm a);
/// The alarms that the conditions of one of the rows raise.
[[nodiscard]] std::vector<raised_alarm> alarms_of(const client::status_row& r, status_rows rows);

} // namespace quorumd::health
