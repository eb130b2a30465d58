#include "daemon/server/audit_budget.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr std::uint64_t seconds_an_hour = 3600;
constexpr std::uint64_t count_line_bytes = 200; // with the longest name of a node
constexpr std::string_view log_in_action = "log in";

} // namespace

audit_budget::audit_budget(std::uint64_t daily_bytes_max) {
  const std::uint64_t hourly = daily_bytes_max / 24;
  const std::uint64_t counts = std::clamp<std::uint64_t>(hourly / 4 / count_line_bytes, 1, seconds_an_hour);
  hourly_bytes_ = hourly - std::min(hourly, counts * count_line_bytes);
  count_pause_ = std::chrono::seconds((seconds_an_hour + counts - 1) / counts);
}

bool audit_budget::covers(const node::audit_record& r) {
  // Users who are no administrators may repeat these at will.
  const bool repeatable = r.action == "snapshot save" || (r.action == "user password" && r.user == r.object);
  // The root of a keyspace is no administrator of the node, and must not fill its disk.
  return !r.keyspace.empty() || !r.missing.empty() || r.action == log_in_action || repeatable;
}

/// A caller is a user at a host. A client can choose its port, and the name in a log-in that fails. A keyspace
/// chooses its users, so it counts as two callers: one for its refusals, and one for its other events.
audit_budget::caller& audit_budget::caller_of(const node::audit_record& r) {
  if (!r.keyspace.empty()) return keyspaces_[{r.keyspace, !r.missing.empty()}]; // only the operator adds names
  std::string key = r.from.substr(0, r.from.rfind(':'));
  if (r.action != log_in_action || r.missing.empty()) key += " as " + r.user.substr(0, 256);
  if (callers_.size() >= callers_max && !callers_.contains(key)) return further_callers_;
  return callers_[std::move(key)];
}

/// Each of a keyspace's two callers has half of its quarter, so refusals hide none of its changes.
bool audit_budget::fits_keyspace(const caller& c, std::size_t line_bytes) const {
  return c.used_bytes + line_bytes <= hourly_bytes_ / 8 && keyspaces_bytes_ + line_bytes <= hourly_bytes_ / 4 * 3;
}

bool audit_budget::admits(const node::audit_record& r, std::size_t line_bytes,
                          std::chrono::system_clock::time_point now) {
  // Threads read the clock before their turn, so the time may step back a little. That must not renew the budget.
  const auto hour = std::chrono::floor<std::chrono::hours>(now);
  if (hour > hour_ || now < hour_ - std::chrono::minutes(1)) {
    hour_ = hour;
    used_bytes_ = 0;
    keyspaces_bytes_ = 0;
    callers_.clear();
    keyspaces_.clear();
    further_callers_ = {};
  }
  caller& c = caller_of(r);
  const auto second = std::chrono::floor<std::chrono::seconds>(now);
  if (std::exchange(c.second, second) != second) c.refusals = 0;
  if (!r.missing.empty() && ++c.refusals > refusals_a_second_max) return false;
  const bool has_used_little = c.used_bytes < hourly_bytes_ / shares;
  if (used_bytes_ + line_bytes > (has_used_little ? hourly_bytes_ : hourly_bytes_ / 2)) return false;
  if (!r.keyspace.empty()) {
    if (!fits_keyspace(c, line_bytes)) return false;
    keyspaces_bytes_ += line_bytes;
  }
  used_bytes_ += line_bytes;
  c.used_bytes += line_bytes;
  return true;
}

} // namespace quorumd::daemon
