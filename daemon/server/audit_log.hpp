#pragma once

#include "config/config.hpp"
#include "daemon/node/common/members/audit_record.hpp"

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace quorumd::daemon {

/// Bounds the bytes of the audit events that callers can cause at will: refusals and log-ins.
///
/// Each hour has its own part of the day's bytes, so a flood has no effect on later hours. Any caller may use the first
/// half of that part. The second half is for callers that have used little, so one caller hides no others. A keyspace
/// other than `default` may use a quarter of the part, and all of them together three quarters. The class has no clock
/// and no lock.
class audit_budget {
 public:
  static constexpr std::uint64_t refusals_a_second_max = 100; ///< for each caller
  static constexpr std::uint64_t shares = 16;                 ///< a caller has used little below one of them
  static constexpr std::size_t callers_max = 4096;            ///< further callers of an hour count as one

  explicit audit_budget(std::uint64_t daily_bytes_max);

  /// Whether the budget applies to the event. It never applies to changes of the cluster or of `default`.
  [[nodiscard]] static bool covers(const node::audit_record& r);
  /// Whether the event's line may be written. If so, its bytes count as used.
  [[nodiscard]] bool admits(const node::audit_record& r, std::size_t line_bytes,
                            std::chrono::system_clock::time_point now);
  /// The least time between two lines that count omitted events. With it, these lines fit into the budget too.
  [[nodiscard]] std::chrono::seconds count_pause() const { return count_pause_; }

 private:
  struct caller {
    std::uint64_t used_bytes = 0; ///< in this hour
    std::chrono::sys_seconds second;
    std::uint64_t refusals = 0; ///< in that second
  };
  [[nodiscard]] caller& caller_of(const node::audit_record& r);
  [[nodiscard]] bool fits_keyspace(const caller& c, std::size_t line_bytes) const;

  std::uint64_t hourly_bytes_;
  std::chrono::seconds count_pause_;
  std::chrono::sys_time<std::chrono::hours> hour_;
  std::uint64_t used_bytes_ = 0;                             ///< in that hour
  std::uint64_t keyspaces_bytes_ = 0;                        ///< the part of used_bytes_ that is not of `default`
  std::map<std::string, caller> callers_;                    ///< only those in `default`
  std::map<std::pair<std::string, bool>, caller> keyspaces_; ///< by name, and whether for refusals
  caller further_callers_;
};

/// Writes the audit log as JSON lines, on a thread of its own, so that a slow disk delays no request. It opens the file
/// for each write, so logrotate needs to tell nobody. From any thread.
class audit_log {
 public:
  /// Refusals and log-ins may fill only half of it, so they push no change out.
  static constexpr std::size_t queue_bytes_max = std::size_t{4} * 1024 * 1024;

  audit_log(config::audit_settings s, std::string node);
  /// Writes the lines that wait.
  ~audit_log();

  /// Returns why the file cannot be written; empty if it can.
  [[nodiscard]] std::string check() const { return append({}); }
  void add(const node::audit_record& r, std::chrono::system_clock::time_point now = std::chrono::system_clock::now());

 private:
  void run();
  [[nodiscard]] std::string append(std::string_view lines) const;
  [[nodiscard]] std::string line_of(const node::audit_record& r, std::chrono::system_clock::time_point at) const;

  const config::audit_settings settings_;
  const std::string node_;
  std::mutex mutex_; // allowed reads and writes of keys never take it
  std::condition_variable changed_;
  std::string queue_;
  std::uint64_t omitted_ = 0;
  audit_budget budget_;
  bool stopping_ = false;
  std::thread writer_; ///< runs only if there is a place to write to
};

/// The text with `\xNN` for backslashes and for bytes that are not printable ASCII, cut after 1024 bytes. Clients
/// choose names and keys, and must not forge lines with them.
[[nodiscard]] std::string printable(std::string_view text);

} // namespace quorumd::daemon
