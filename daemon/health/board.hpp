#pragma once

#include "coro/clock.hpp"
#include "daemon/health/catalog.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::health {

/// Holds the conditions of one member: those that its features report, and those that it last saw in the whole cluster.
/// From any thread.
class board {
 public:
  static constexpr std::size_t sources_max = 64;

  // --- the features' reports ---
  /// Replaces the conditions of this source. They end by themselves at `until`.
  void post(const std::string& source, std::vector<condition> all, coro::time_point until = coro::time_point::max());
  /// Ends the conditions of all sources whose names begin with the prefix.
  void withdraw(std::string_view prefix);
  /// The most severe first, and each once.
  [[nodiscard]] std::vector<condition> reported(coro::time_point now) const;

  // --- the cluster's conditions ---
  struct changes {
    std::vector<condition> raised; ///< they have lasted since the previous assessment, or become more severe
    std::vector<condition> cleared;
  };
  /// Takes a new assessment. A condition that only one assessment has, as during an election, is no change.
  changes observe(const std::vector<condition>& all, std::uint64_t now_ms);
  [[nodiscard]] std::vector<condition> observed() const;
  /// Sets each condition's `since_ms`. One that is newer than the last assessment gets `now_ms`.
  void date(std::vector<condition>& all, std::uint64_t now_ms) const;

 private:
  struct report {
    std::vector<condition> conditions;
    coro::time_point until;
  };
  struct sighting {
    condition what;
    bool has_lasted = false;
  };
  /// The earlier sighting that `c` continues, if any. `all` is the assessment that has `c`.
  [[nodiscard]] const sighting* sighting_of(const condition& c, const std::vector<condition>& all) const;

  mutable std::mutex mutex_; ///< the features run on different loops; held to copy a few texts, never for a put
  std::map<std::string, report> reports_;
  std::vector<sighting> seen_;
};

} // namespace quorumd::health
