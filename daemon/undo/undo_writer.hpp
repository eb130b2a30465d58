#pragma once

#include "daemon/client/context.hpp"
#include "daemon/client/range_pages.hpp"
#include "daemon/undo/undo_observer.hpp"
#include "daemon/undo/undo_plan.hpp"

#include <map>
#include <span>

namespace quorumd::client {

struct undo_report {
  std::uint64_t written = 0;
  std::uint64_t newer = 0; ///< left alone, because they changed after the preview
  std::uint64_t copies = 0;
  std::vector<std::string> some_newer{};
};

/// Carries out the steps of a plan. It leaves each key alone that was written after the preview.
///
/// A comparison guards each write. It cannot see that an absent key was created and deleted again, so the writer also
/// follows the deletions since the preview.
class undo_writer {
 public:
  undo_writer(context& s, key_range keys, undo_plan& plan, undo_observer& observer)
      : cluster_(s)
      , keys_(std::move(keys))
      , plan_(plan)
      , observer_(observer)
      , followed_{plan.origin().preview.at.next()} {}

  /// Writes the remaining steps. `current` is the cluster's revision.
  [[nodiscard]] coro::task<undo_failure> run(revision current);
  [[nodiscard]] const undo_report& report() const { return report_; }

 private:
  using failure = std::optional<call_error>;

  [[nodiscard]] coro::task<failure> follow_to(revision last);
  [[nodiscard]] coro::task<failure> write(std::span<const undo_step> steps);
  [[nodiscard]] coro::task<call_result> commit(std::span<const undo_step> steps);
  [[nodiscard]] coro::task<failure> write_some(std::span<const undo_step> steps);
  [[nodiscard]] coro::task<failure> examine(const undo_step* refused);
  void leave(const undo_step& step);

  context& cluster_;
  const key_range keys_;
  undo_plan& plan_;
  undo_observer& observer_;
  kv::change_place followed_;
  std::map<std::string, revision> deleted_; ///< since the preview
  undo_report report_;
  std::vector<undo_step> too_large_; ///< since the last mark in the plan
  bool has_missed_deletions_ = false;
};

} // namespace quorumd::client
