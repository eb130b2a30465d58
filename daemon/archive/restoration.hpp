#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/archive/group_replay.hpp"
#include "daemon/archive/history_folder.hpp"

#include <deque>
#include <set>

namespace quorumd::archive {

struct restored {
  std::vector<group_state> groups;
  std::uint64_t complete_ms = 0; ///< it has all writes that were acknowledged before this time
  std::uint64_t pieces = 0;
  std::uint64_t entries = 0;
  std::uint64_t hashes_compared = 0;
  std::vector<std::string> damage{}; ///< other objects stood in for these
  std::set<object_name> objects{};   ///< the snapshots and pieces that were read
  bool lacks_head = false;           ///< so nothing proves where the archive ends
  bool may_lack_end = false;         ///< it reaches the head, but another branch has a later time
  std::uint64_t other_ms = 0;        ///< the second that restores that branch, or 0

  /// Keeps only that keyspace, as `default`.
  [[nodiscard]] result<> narrow_to(const std::string& keyspace);
  /// About the size of the backup file.
  [[nodiscard]] std::uint64_t bytes() const;
  /// Writes an ordinary backup file.
  [[nodiscard]] result<> write(const byte_sink& to);
};

/// Builds the state of a time in memory. After a damaged object, it tries any other chain to that time.
class restoration {
 public:
  struct options {
    std::uint64_t at_ms = latest; ///< a whole second
    age_keys identities{};
    /// Creates a temporary file for a snapshot.
    std::function<storage::result<std::unique_ptr<storage::file>>()> scratch;
    /// `share` is negative if it is unknown.
    std::function<void(const char* counted, double share, std::uint64_t count)> progress = [](auto...) {};
  };

  restoration(history_folder from, chains all, options o)
      : folder_(std::move(from))
      , chains_(std::move(all))
      , options_(std::move(o)) {}
  /// Once. An error names the last good time.
  [[nodiscard]] coro::task<result<restored>> run();

 private:
  using found_chain = result<std::optional<chain>>;

  /// Builds the state from the first chain without damage that leads to the point, or else to the time.
  [[nodiscard]] coro::task<found_chain> follow(std::optional<point_id> end);
  /// These replace the state of the newest chain if another branch has more of the log.
  [[nodiscard]] coro::task<found_chain> reach_head(std::optional<chain> newest);
  [[nodiscard]] coro::task<found_chain> reach_furthest(chain newest);
  [[nodiscard]] coro::task<result<>> load(object_name snapshot);
  [[nodiscard]] coro::task<result<>> replay(object_name piece);
  [[nodiscard]] std::vector<client::log_position> reached() const;
  [[nodiscard]] restored finish(const chain& c);
  [[nodiscard]] failure missing_chain() const;
  [[nodiscard]] failure with_good_time(failure why) const;

  const history_folder folder_;
  chains chains_;
  const options options_;
  std::deque<group_replay> groups_;
  std::vector<failure> damage_;
  std::set<object_name> read_;
  bool met_undated_ = false;
  std::uint64_t timed_ms_ = 0; ///< the last piece that was replayed without a lack of time stamps
};

} // namespace quorumd::archive
