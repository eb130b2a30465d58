#pragma once

#include "config/config.hpp"
#include "daemon/node/common/members/audit_record.hpp"
#include "daemon/server/audit_budget.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace quorumd::daemon {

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
