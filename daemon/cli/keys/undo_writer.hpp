#pragma once

#include "daemon/cli/framework/command_context.hpp"
#include "daemon/cli/keys/key_range.hpp"
#include "daemon/cli/keys/undo_plan.hpp"

#include <map>
#include <span>

namespace quorumd::cli {

/// Carries out the steps of an undo. It leaves each key alone that was written after the
/// preview.
///
/// A comparison guards each write. It cannot see that an absent key was created and deleted again, so the writer also
/// follows the deletions since the preview.
class undo_writer {
 public:
  using failure = std::optional<client::call_error>;

  undo_writer(command_context& s, key_range keys, revision preview)
      : session_(s)
      , keys_(std::move(keys))
      , followed_{preview.next()} {}

  /// Call it first with the current revision.
  [[nodiscard]] coro::task<failure> follow_to(revision last);
  /// The steps outlive the call.
  [[nodiscard]] coro::task<failure> write(std::span<const undo_step> steps);

  [[nodiscard]] std::uint64_t written() const { return written_; }
  /// The steps that were too large for the cluster, since the last call.
  [[nodiscard]] std::vector<undo_step> take_too_large() { return std::exchange(too_large_, {}); }
  [[nodiscard]] bool is_complete() const { return newer_ == 0; }
  [[nodiscard]] std::string report() const;

 private:
  [[nodiscard]] coro::task<client::call_result> commit(std::span<const undo_step> steps);
  [[nodiscard]] coro::task<failure> write_some(std::span<const undo_step> steps);
  [[nodiscard]] coro::task<failure> examine(const undo_step* refused);
  void leave(const undo_step& step);

  command_context& session_;
  const key_range keys_;
  kv::change_place followed_;
  std::map<std::string, revision> deleted_; ///< since the preview
  std::uint64_t written_ = 0;
  std::uint64_t newer_ = 0;
  std::vector<undo_step> too_large_;
  std::uint64_t copies_ = 0;
  std::vector<std::string> some_newer_;
  bool has_missed_deletions_ = false;
};

} // namespace quorumd::cli
