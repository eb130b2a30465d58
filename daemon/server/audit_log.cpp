#include "daemon/server/audit_log.hpp"

#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/telemetry/logging.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <format>
#include <string_view>
#include <unistd.h>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr std::uint64_t seconds_an_hour = 3600;
constexpr std::uint64_t count_line_bytes = 200; // with the longest name of a node
constexpr std::string_view log_in_action = "log in";

using std::chrono::system_clock;

void add_field(std::string& line, const char* name, std::string_view text) {
  if (text.empty()) return;
  line.append(",\"").append(name).append("\":\"");
  for (const char c : printable(text)) line.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  line += '"';
}

} // namespace

audit_budget::audit_budget(std::uint64_t daily_bytes_max) {
  const std::uint64_t hourly = daily_bytes_max / 24;
  const std::uint64_t counts = std::clamp<std::uint64_t>(hourly / 4 / count_line_bytes, 1, seconds_an_hour);
  hourly_bytes_ = hourly - std::min(hourly, counts * count_line_bytes);
  count_pause_ = std::chrono::seconds((seconds_an_hour + counts - 1) / counts);
}

bool audit_budget::covers(const node::audit_record& r) {
  // Users who are no administrators may repeat these at will.
  const bool repeatable =
      r.deleted_keys != 0 || r.action == "snapshot save" || (r.action == "user password" && r.user == r.object);
  // The root of a keyspace is no administrator of the node, and must not fill its disk.
  return !r.keyspace.empty() || !r.missing.empty() || r.action == log_in_action || repeatable;
}

/// A caller is a user at a host. A client can choose its port, and the name in a log-in that fails. A keyspace
/// chooses its users, so it counts as two callers: one for its refusals, and one for its other events.
audit_budget::caller& audit_budget::caller_of(const node::audit_record& r) {
  if (!r.keyspace.empty()) return keyspaces_[{r.keyspace, !r.missing.empty()}]; // only the operator adds names
  std::string key = r.from.substr(0, r.from.rfind(':'));
  if (r.action != log_in_action || r.missing.empty()) key += std::format(" as {}", r.user.substr(0, 256));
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

std::string printable(std::string_view text) {
  std::string out;
  for (const char c : text.substr(0, 1024))
    if (c >= ' ' && c <= '~' && c != '\\')
      out += c;
    else
      append_hex_escape(out, static_cast<std::uint8_t>(c));
  return out;
}

audit_log::audit_log(config::audit_settings s, std::string node)
    : settings_(std::move(s))
    , node_(std::move(node))
    , budget_(settings_.daily_bytes_max) {
  if (settings_.journal || !settings_.file.empty()) writer_ = std::thread([this] { run(); });
}

audit_log::~audit_log() {
  if (!writer_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  writer_.join();
}

std::string audit_log::line_of(const node::audit_record& r, system_clock::time_point at) const {
  std::string line = std::format(R"({{"time":"{}")", coro::utc_text(at, coro::time_form::iso_ms));
  add_field(line, "node", node_);
  add_field(line, "keyspace", r.keyspace);
  add_field(line, "user", r.user);
  add_field(line, "from", r.from);
  add_field(line, "action", r.action);
  add_field(line, "object", r.object);
  add_field(line, "outcome", !r.missing.empty() ? "refused" : !r.error.empty() ? "failed" : "done");
  add_field(line, "missing", r.missing);
  add_field(line, "error", r.error);
  if (r.deleted_keys != 0) line += std::format(R"(,"deleted":{},"revision":{})", r.deleted_keys, r.deleted_at.value());
  if (r.entry) line += std::format(R"(,"entry":{})", r.entry.value());
  return line + "}\n";
}

void audit_log::add(const node::audit_record& r, system_clock::time_point now) {
  if (!writer_.joinable()) return;
  const std::string line = line_of(r, now);
  const std::lock_guard lock(mutex_);
  const bool fits = audit_budget::covers(r) ? queue_.size() < queue_bytes_max / 2 && budget_.admits(r, line.size(), now)
                                            : queue_.size() < queue_bytes_max;
  if (fits)
    queue_ += line;
  else
    ++omitted_;
  if (fits || omitted_ == 1) changed_.notify_one();
}

std::string audit_log::append(std::string_view lines) const {
  if (settings_.file.empty()) return {};
  const int fd = ::open(settings_.file.c_str(), O_CREAT | O_APPEND | O_WRONLY | O_CLOEXEC, 0600);
  ssize_t n = fd;
  while (n >= 0 && !lines.empty()) {
    n = ::write(fd, lines.data(), lines.size());
    if (n > 0) lines.remove_prefix(static_cast<std::size_t>(n));
  }
  std::string why =
      n < 0 ? std::format("audit.file: cannot write {}: {}", settings_.file.string(), std::strerror(errno)) : "";
  if (fd >= 0) ::close(fd);
  return why;
}

void audit_log::run() {
  using std::chrono::steady_clock;
  std::string failure;
  steady_clock::time_point count_due;
  for (bool last = false; !last;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopping_ || !queue_.empty() || omitted_ != 0; });
    changed_.wait_until(lock, count_due, [this] { return stopping_ || !queue_.empty(); });
    last = stopping_;
    std::string lines = std::exchange(queue_, {});
    const std::uint64_t omitted = last || steady_clock::now() >= count_due ? std::exchange(omitted_, 0) : 0;
    if (omitted != 0) count_due = steady_clock::now() + budget_.count_pause();
    lock.unlock();
    if (omitted != 0)
      lines += line_of({.action = "omit events", .object = std::to_string(omitted)}, system_clock::now());
    const std::string why = append(lines);
    if (std::exchange(failure, why) != why && !why.empty())
      telemetry::error("audit_log_failed", "{error}. The audit log goes to standard error meanwhile", why);
    if (settings_.journal || !why.empty()) std::fwrite(lines.data(), 1, lines.size(), stderr);
  }
}

} // namespace quorumd::daemon
