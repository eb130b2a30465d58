#pragma once

#include "consensus/storage/new_file.hpp"
#include "daemon/kv/timelines.hpp"

#include <optional>
#include <vector>

namespace quorumd::client {

/// An undo takes a range back to an earlier state while the cluster runs. It writes the old values as new revisions, so
/// watchers follow and no history is lost.
///
/// 1. The goal is a revision of the cluster (undo_goal.hpp), or a store from a backup.
/// 2. undo_preview compares the goal with the present, and writes each difference as a step into an undo_draft.
/// 3. If the user agrees, the draft is published as an undo_plan. From then on the undo needs only that file.
/// 4. undo_writer carries out the steps, and marks them in the plan. After an interruption it continues there.
///
/// A key that somebody writes after the preview is left alone, and so are leased keys and copies of other clusters.
/// Each step may be repeated without further effect.

/// One write of an undo.
struct undo_step {
  std::string key;
  std::optional<std::string> value; ///< nothing: delete the key
  revision seen;                    ///< the key's revision at the preview; 0: it did not exist

  [[nodiscard]] const char* action() const { return !seen ? "restore" : value ? "revert" : "delete"; }
};

struct undo_origin {
  std::string source; ///< the option that chose the old state
  kv::history_point preview;
  std::uint64_t unix_ms = 0;
};

/// Writes the steps of an undo to a file. The undo's own writes may cause the compaction of the old values, so it needs
/// this copy.
class undo_draft {
 public:
  undo_draft(std::unique_ptr<storage::new_file> file, const undo_origin& origin);
  [[nodiscard]] storage::result<void> add(const undo_step& step);
  [[nodiscard]] storage::result<void> publish(const std::string& path);

 private:
  const std::unique_ptr<storage::new_file> file_;
  std::string buffer_;
};

/// Reads such a file, and records in it which steps are done.
class undo_plan {
 public:
  [[nodiscard]] static storage::result<undo_plan> open(storage::file_system& files, const std::string& path);

  [[nodiscard]] const undo_origin& origin() const { return origin_; }
  [[nodiscard]] double share_done() const { return static_cast<double>(next_) / static_cast<double>(size_); }
  /// Returns about one transaction's worth; none at the end.
  [[nodiscard]] storage::result<std::vector<undo_step>> next();
  /// Records that all steps so far are done, except for these, which the next open() finds again.
  [[nodiscard]] storage::result<void> mark_done(const std::vector<undo_step>& postponed);
  [[nodiscard]] bool has_postponed() const { return postponed_bytes_ != 0; }

 private:
  [[nodiscard]] storage::result<undo_step> read_step();

  std::unique_ptr<storage::file> file_;
  undo_origin origin_;
  std::uint64_t size_ = 0;
  std::uint64_t postponed_bytes_ = 0; ///< after size_
  std::uint64_t next_ = 0;
  bool has_ended_ = false;
};

} // namespace quorumd::client
