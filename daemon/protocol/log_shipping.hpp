#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/fields.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::client {

struct log_position {
  log_index index;
  quorumd::term term; ///< HotStuff: 0
  /// The term's timeline, because a cluster that was rolled back repeats terms. HotStuff: a hash of the store. 0:
  /// unknown.
  std::uint64_t fingerprint = 0;
};

/// A longer failure is cut.
inline constexpr std::size_t archiver_failure_max = 512;

inline constexpr std::size_t log_directories_max = 256;

/// An archiver asks for the next committed entries of a group.
struct log_request {
  group_id group{1};
  std::optional<log_position> after{}; ///< nothing: it asks only where the log ends
  std::uint64_t reader = 0;            ///< random, for each archiver; 0 in the last request of one that is refused
  log_index stored{};                  ///< the member should keep the entries after this one
  std::uint64_t archived_ms = 0;       ///< see status_row::archived_ms
  std::string failure{};               ///< why the archiver cannot store its objects; empty if it can
  bool has_begun_to_work = false;      ///< this is its first request with `archived_ms`

  static constexpr const char* wire_name = "log";
  [[nodiscard]] static request_rules rules() { return {.right = kv::action::copy_state}; }
};

void fields(auto& f, is<log_request> auto& m) {
  f("group", m.group);
  f("reader", m.reader);
  f("stored", m.stored);
  f("archivedMs", m.archived_ms);
  f("failure", m.failure, clipped_to(archiver_failure_max));
  f("hasBegunToWork", m.has_begun_to_work);
  if (!f.has("continues", m.after)) return;
  f("index", m.after->index);
  f("term", m.after->term);
  f("fingerprint", m.after->fingerprint);
}

struct log_reply {
  enum class verdict : std::uint8_t {
    continues = 0,
    dropped = 1,  ///< a snapshot has replaced the entries, or the position's timeline
    diverged = 2, ///< the log never had that position
  };

  verdict is = verdict::continues;
  std::string entries{};     ///< in their portable form: about a MiB, or one entry
  log_position end{};        ///< the last applied entry
  std::uint64_t unix_ms = 0; ///< everything that was acknowledged before this time is at or before `end`
  state_mark mark{};         ///< a recent hash of the group's state; index 0: none
  std::uint16_t groups = 0;  ///< 0: HotStuff, which ships no log
  cluster_id cluster{};
  /// Hashes of the members' data directories, sorted. A cluster that began again may have the same id, but has none of
  /// these.
  std::vector<std::uint64_t> directories{};
  /// The cluster's time has not passed this one. It is also known while the clocks disagree, and unix_ms is 0.
  std::uint64_t latest_ms = 0;

  static constexpr const char* wire_name = "log";
};

void fields(auto& f, is<log_reply> auto& m) {
  f("verdict", m.is, up_to{log_reply::verdict::diverged});
  f("entries", m.entries);
  f("endIndex", m.end.index);
  f("endTerm", m.end.term);
  f("endFingerprint", m.end.fingerprint);
  f("unixMs", m.unix_ms);
  f("latestMs", m.latest_ms);
  f("markIndex", m.mark.index);
  f("markHash", m.mark.hash);
  f("groups", m.groups);
  f("cluster", m.cluster);
  f("directories", m.directories, at_most(log_directories_max));
}

} // namespace quorumd::client
