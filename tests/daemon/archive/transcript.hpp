#pragma once

#include "daemon/archive/core/archiver_core.hpp"
#include "tests/daemon/archive/toy_cluster.hpp"
#include "tests/daemon/archive/toy_store.hpp"

namespace quorumd::archive::test {

/// Runs a transcript (see tests/support/transcript_pages.hpp) of bare archivers, with an interval of one second.
///
///     start a [keep 30s|ever] [every 10s] [key 1] [key 2] [shorten] [drop]      the options of `archive run`
///     stop a · kill a · run 5s · put [3] · write 10s (a put in each second)
///     cluster down · cluster up · drop log · roll back 2 · restore NAME
///     clock +3600 · clocks disagree · clocks agree
///     store full · store free · lose PART (the last object with that in its name)
///     show actions · hide actions · list (the times that can be restored)
///
/// The results are the archivers' reports, and if they are shown their actions. Histories are named h1, h2 and so on,
/// and times lack their day.
class transcript {
 public:
  [[nodiscard]] std::string run(std::string_view page);

 private:
  struct counted_ids final : coro::entropy {
    std::uint64_t next() override { return ++last; }
    std::uint64_t last = 0;
  };
  struct process {
    process(const archiver_options& o, coro::entropy& ids)
        : core(o, ids) {}
    archiver_core core;
    coro::time_point pause_ends; ///< in the snapshots' lane
    bool has_ended = false;
  };

  void obey(const std::vector<std::string>& words);
  void start(const std::vector<std::string>& words);
  void advance(coro::duration length);
  /// Until the lane waits.
  void drive(const std::string& name, process& p, archiver_core::lane l);
  [[nodiscard]] result<answer> perform(const action& a);
  void list();
  [[nodiscard]] std::string shortened(std::string text) const;
  [[nodiscard]] std::uint64_t unix_ms() const;

  coro::time_point now_{std::chrono::hours(1)};
  counted_ids ids_;
  toy_cluster cluster_;
  toy_store store_;
  std::map<std::string, process> archivers_;
  bool shows_actions_ = false;
  std::string told_;
};

} // namespace quorumd::archive::test
