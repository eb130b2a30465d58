#pragma once

#include "consensus/types/ids.hpp"
#include "consensus/types/out_of_line.hpp"
#include "daemon/kv/auth_command.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// The commands that keep a store an exact copy of another one, its *source*. A process outside the cluster, the
/// *replicator*, sends them. docs/internals/standby.md has the protocol. All string views are as in command.hpp.
namespace quorumd::kv {

// Limits of one step. Constants: every node must judge a command in the log alike.
inline constexpr std::size_t step_records_max = 1024;
inline constexpr std::size_t step_leases_max = 4096;
inline constexpr std::size_t report_text_bytes_max = 4096;

enum class standby_phase : std::uint8_t {
  none = 0,      ///< an ordinary store
  copying = 1,   ///< it has only some of the source's keys, and no history
  following = 2, ///< it is the source at its current revision
};
/// An operator's order to the replicator.
enum class standby_request : std::uint8_t { none = 0, promote = 1, abort = 2 };
enum class standby_trouble : std::uint8_t {
  none = 0,
  not_promoted = 1,    ///< the last promotion was given up, and the replicator goes on
  differs = 2,         ///< it has stopped, because a key differs from the source's
  source_restored = 3, ///< it has stopped, because the source may have lost revisions that the standby has
};

/// The replicator's last word. The outcome of no command depends on it. Times are Unix times by its clock.
struct standby_report {
  std::string source{}; ///< for people
  revision source_revision{};
  std::uint64_t as_of_ms = 0;    ///< the standby has every write from before this time; 0: unknown
  std::uint64_t reported_ms = 0; ///< 0: no replicator has run
  revision verified{};           ///< the last comparison of all keys began there; 0: none has ended
  standby_trouble trouble = standby_trouble::none;
  std::string trouble_text{};
  std::string checkpoint{}; ///< only replicators understand it

  [[nodiscard]] bool has_stopped() const { return trouble >= standby_trouble::differs; }
  friend bool operator==(const standby_report&, const standby_report&) = default;
};

/// The state of a standby besides its keys.
struct standby_head {
  standby_phase phase = standby_phase::none;
  standby_request request = standby_request::none;
  std::uint64_t sequence = 0;    ///< the number of applied steps, without requests
  std::string copied_to{};       ///< while copying: it has all keys below this one, and no other
  std::uint32_t copied_keys = 0; ///< since the copy began
  standby_report report{};

  friend bool operator==(const standby_head&, const standby_head&) = default;
};

/// One version of a key in the source. A deletion has only the key and `mod`.
struct source_record {
  std::string_view key;
  std::string_view value{};
  revision create{};
  revision mod{};
  std::uint64_t version = 0;
  lease_id lease{};

  [[nodiscard]] bool deletion() const { return version == 0; }
  friend bool operator==(const source_record&, const source_record&) = default;
};

struct source_lease {
  lease_id id;
  std::int64_t ttl_s = 0; ///< 0: it has ended. It stays while it has keys
};

namespace steps {

/// Changes only the report.
struct note {};
/// Discards all keys and history, and moves to that revision. A store that is no standby must be empty.
struct begin_copy {
  revision at;
};
/// Adds the next keys, as the source has them at the current revision.
struct copy_keys {
  std::vector<source_record> records;
  bool is_last = false;
};
/// Applies whole revisions, in order, up to `through`. While copying, it has only the keys below `copied_to`.
struct replay {
  revision through;
  std::vector<source_record> records;
};
/// Keeps the next part of a revision that is too large for one step. Every step that changes keys drops these parts.
struct stage {
  std::vector<source_record> records;
};
/// Applies the staged parts as one revision.
struct commit {};
struct compact {
  revision to;
};
/// A lease must be there before a record names it.
struct set_leases {
  std::vector<source_lease> leases;
};
/// Replaces all users, roles and tokens by what these commands make.
struct set_accounts {
  std::vector<auth_command> commands;
};
/// Makes a whole store a standby at its own revision.
struct fence {};
/// Makes the standby an ordinary store. All leases get their full time.
struct open {
  bool is_forced = false;  ///< although no promotion is requested
  std::uint64_t raise = 0; ///< skip so many revisions, and compact the history
};
struct request {
  standby_request to = standby_request::none;
  std::optional<standby_request> from{}; ///< only in place of this one
};

} // namespace steps

using step_variant =
    std::variant<steps::note, steps::begin_copy, steps::copy_keys, steps::replay, steps::stage, steps::commit,
                 steps::compact, steps::set_leases, steps::set_accounts, steps::fence, steps::open, steps::request>;

/// A change of a standby. It takes effect wholly or not at all.
struct standby_step {
  out_of_line<step_variant> what;
  /// It applies only at this standby_head::sequence. So it takes effect once, even if it is repeated or two replicators
  /// run.
  std::optional<std::uint64_t> after{};
  std::shared_ptr<const standby_report> report{}; ///< null: the last one stays

  /// Empty for a step without records.
  [[nodiscard]] const std::vector<source_record>& records() const;
};

/// A linearizable read of the standby_head. It never enters the log.
struct standby_question {};

enum class step_outcome : std::uint8_t {
  applied = 0,
  outdated = 1,    ///< another step came first
  misplaced = 2,   ///< the store's phase, revision or size does not allow it
  differs = 3,     ///< a record does not continue its key's history, or the accounts contradict each other
  lacks_lease = 4, ///< a record names a lease that does not exist
};

/// The answer to a step or question.
struct standby_answer {
  step_outcome outcome = step_outcome::applied;
  std::shared_ptr<const standby_head> head; ///< never null
  revision compacted{};
  std::uint64_t keys = 0;
};

} // namespace quorumd::kv

extern template class quorumd::out_of_line<quorumd::kv::step_variant>;
