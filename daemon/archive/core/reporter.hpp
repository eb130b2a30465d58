#pragma once

#include "coro/clock.hpp"
#include "daemon/archive/failure.hpp"

#include <map>
#include <utility>
#include <vector>

namespace quorumd::archive {

enum class duty : std::uint8_t { copying, dating, snapshots, retention };

/// Collects the lines for the operator. A duty that keeps failing gets one line a minute.
class reporter {
 public:
  void say(std::string line) { lines_.push_back(std::move(line)); }
  /// `archived_ms` is the newest time that can be restored; 0: none.
  void tell(duty work, const result<>& outcome, coro::time_point now, std::uint64_t archived_ms);
  /// Why the duty has failed at its last attempt; empty if it has not.
  [[nodiscard]] std::string failure_of(duty work) const;
  [[nodiscard]] std::vector<std::string> take_lines() { return std::exchange(lines_, {}); }

 private:
  std::vector<std::string> lines_;
  struct ongoing_failure {
    std::string text;
    coro::time_point due; ///< when to report it again
  };
  std::map<duty, ongoing_failure> failing_;
};

} // namespace quorumd::archive
