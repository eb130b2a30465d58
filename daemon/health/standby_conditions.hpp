#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/kv/standby_command.hpp"

#include <cstdint>
#include <string>

namespace quorumd::health {

/// A standby lags if it lacks writes that are older than this.
inline constexpr std::uint64_t standby_lag_ms_max = 10'000;

/// The condition of a keyspace that is a standby. `now_ms` is the Unix time.
[[nodiscard]] condition condition_of_standby(const std::string& keyspace, const kv::standby_head& head,
                                             std::uint64_t now_ms);

} // namespace quorumd::health
