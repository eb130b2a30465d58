#pragma once

#include "daemon/archive/restoration.hpp"
#include "tests/sim/client_host.hpp"
#include "tests/sim/workload.hpp"
#include "tests/support/memory_files.hpp"

namespace quorumd::sim {

/// Runs one or two archivers during the faults, on a store that is slow and fails, and kills them at random. Afterwards
/// every time that the archive offers must restore to a state that the cluster had, with every earlier write and no
/// later one while the clocks are right. In half of the runs, all clocks step forwards and back. In others, one clock
/// is wrong, so a crash or a partition can leave the time in dispute. Some archivers start without the retention, or
/// with a shorter one, and none may remove an object within it.
class archives final : public workload {
 public:
  explicit archives(client_host& h);

  void start(coro::time_point until) override;
  void finish() override;

 private:
  void set_calendars();
  [[nodiscard]] coro::task<void> keep_time(coro::time_point until);
  [[nodiscard]] coro::task<void> work(coro::time_point until);
  /// Without a time, it lives until it has archived everything.
  [[nodiscard]] coro::task<void> live(std::optional<coro::time_point> until);
  void check_removal(std::string_view path);
  [[nodiscard]] coro::task<void> conclude();
  [[nodiscard]] coro::task<complaint> check(archive::history_folder folder);
  [[nodiscard]] coro::task<complaint> check_losses(archive::object_store* store, archive::history_folder folder);
  [[nodiscard]] coro::task<archive::result<archive::restored>> restore(archive::history_folder folder,
                                                                       std::uint64_t at_ms);
  [[nodiscard]] complaint compare(archive::restored& r);

  client_host& host_;
  prng random_;
  sim_entropy entropy_;
  const std::chrono::milliseconds keep_;
  bool is_recorded_ = false; ///< the archive has `keep_` in its policy
  testing::memory_files disk_;
  std::chrono::milliseconds calendar_ = std::chrono::years(55); ///< ahead of virtual time
  bool owns_clocks_ = false;                                    ///< no other axis changes them
  bool steps_clocks_ = false;
  std::chrono::milliseconds error_{};                       ///< the second member's clock is ahead by this much
  std::map<std::uint64_t, std::uint64_t> committed_before_; ///< revisions, by a time that no clock had reached then
  coro::time_point samples_end_;
  std::uint64_t newest_restored_ = 0;
};

} // namespace quorumd::sim
