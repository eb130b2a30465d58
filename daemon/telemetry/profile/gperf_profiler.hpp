#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "daemon/api/session/diagnostics.hpp"

#include <atomic>
#include <optional>
#include <string>

namespace quorumd::profile {

/// Profiles this process with gperftools: where it uses the CPU, and what it allocates. Costs nothing between profiles.
/// Builds with a sanitizer cannot profile, and say so.
class gperf_profiler final : public api::profiler {
 public:
  static constexpr std::chrono::seconds length_max{300};

  /// `home` is the loop on which a profile waits.
  explicit gperf_profiler(coro::loop& home)
      : home_(home)
      , tasks_(home) {}

  [[nodiscard]] std::optional<std::string> begin(const void* who, client::profile_request what, coro::loop& back,
                                                 receiver done) override;
  void cancel(const void* who) override;
  /// Ends the current profile. Call it on the home loop, after the last client has left.
  [[nodiscard]] coro::task<void> stop();

 private:
  coro::task<void> run(client::profile_request what, coro::loop* back, receiver done);

  coro::loop& home_;
  std::atomic<const void*> who_{nullptr}; ///< null: no profile is under way
  std::atomic<bool> over_{false};
  coro::task_group tasks_; ///< belongs to the home loop
};

} // namespace quorumd::profile
