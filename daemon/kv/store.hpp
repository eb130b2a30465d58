#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/accounts.hpp"
#include "daemon/kv/change_log.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/compactor.hpp"
#include "daemon/kv/copies.hpp"
#include "daemon/kv/decision.hpp"
#include "daemon/kv/key_index.hpp"
#include "daemon/kv/key_tree.hpp"
#include "daemon/kv/leases.hpp"
#include "daemon/kv/packing_meter.hpp"
#include "daemon/kv/paging.hpp"
#include "daemon/kv/prefetch.hpp"
#include "daemon/kv/record.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/sessions.hpp"
#include "daemon/kv/standby_state.hpp"
#include "daemon/kv/value_packer.hpp"
#include "daemon/kv/work.hpp"
#include "daemon/slabs/page_heap.hpp"

#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::kv {

struct options {
  /// due_compaction lets history exceed the settings by a tenth or by this many revisions, whichever is more.
  std::uint64_t compaction_slack = 1000;
  /// The stores of a group share one. Null: the store gets its own.
  std::shared_ptr<page_heap> pages{};
};

/// The same options with a heap, for stores that shall share it.
[[nodiscard]] options with_pages(options o);

/// Counts what a store has run, for metrics. It is no part of the state.
struct operation_counts {
  std::uint64_t puts = 0;
  std::uint64_t deletions = 0; ///< each of a key or a range
  std::uint64_t ranges = 0;
  std::uint64_t transactions = 0;
};

/// The compacted revisions that a read may use.
enum class reach : std::uint8_t {
  pinned, ///< those that are pinned themselves
  held,   ///< also all later ones, whose versions such a pin keeps in memory too
};

class page_mover;
class snapshot_cursor;

/// The state machine: etcd v3's data model in memory. A pure function of the applied commands: no clock, no I/O, no
/// randomness. Belongs to one loop. An empty store is at revision 1. Each command that changes something creates the
/// next revision, which all of its operations share. A key's versions are kept until they are compacted.
///
/// The store applies a command in slices if the work grows with the store. Until the command is finished, readers see
/// nothing of it: its revision is above every readable one, and applied(), keys(), content_hash() and the like describe
/// the revision before it. The result does not depend on where the slices end.
class store {
 public:
  explicit store(const options& o);
  store(const store&) = delete;
  store& operator=(const store&) = delete;
  /// Destroy every snapshot_cursor and reading first.
  ~store();

  /// Begins to apply the command of the log entry `index`, which is above applied(). The command and its bytes must
  /// stay until finish(), like the caller's name. Validates it as validate() does; an error changes nothing but
  /// applied(). If `answered` is false, nobody waits for the answer, and the reply may omit what the command read. A
  /// session's command that was already applied is not applied again: it gets its earlier answer. A command that its
  /// caller may not give changes nothing but applied() either.
  void begin(log_index index, const command& c, bool answered = true, const session_call& call = {},
             const caller& by = {});
  /// Continues the command and visits at most visits_max records. Returns whether it is ready for finish().
  [[nodiscard]] bool proceed(std::size_t visits_max);
  /// The command's result. Call it once. The reply's views are valid until the next begin, compact_step or move_step.
  [[nodiscard]] result<reply> finish();
  /// Whether a command is under way, between begin() and finish().
  [[nodiscard]] bool busy() const { return beginning_ != log_index(); }
  /// The records that the latest command has visited.
  [[nodiscard]] std::size_t visits() const { return state_ ? state_->work.visits() : 0; }
  /// The part of them that counts towards txn_visits_max. It is equal on all members.
  [[nodiscard]] std::size_t counted_visits() const { return state_ ? state_->visits : 0; }
  /// begin(), proceed() and finish() in one call.
  [[nodiscard]] result<reply> apply(log_index index, const command& c, const session_call& call = {},
                                    const caller& by = {});
  /// Says that the next commands write these keys, at most key_index::batch_max. It changes nothing but the
  /// processor's cache.
  void expect_writes(std::span<const std::string_view> keys) const { prefetch_for_writing(index_, keys); }
  /// Notes a log entry that has no command for the state machine.
  void skip(log_index index);

  /// Reads a range in one go. The views are valid until the next begin, compact_step or move_step. Takes O(log n) for
  /// one key, and O(keys in the range) for others. Use a `reading` for ranges that may be long.
  [[nodiscard]] result<range_reply> range(const range_request& r) const;

  /// Keeps a revision within reach::held readable on this node, for range() and reading, until unpin(). Compact
  /// commands still apply, but spare what the revision needs. Pins are counted.
  void pin(revision r);
  [[nodiscard]] bool readable(revision r, reach how = reach::pinned) const {
    return r >= floor_for(r, how) && r <= current_;
  }
  void unpin(revision r);
  /// Whether a pin, a reading or a snapshot_cursor refers to the store.
  [[nodiscard]] bool is_pinned() const { return !pinned_floors_.empty() || !cursors_.empty(); }

  /// An outline has the figures, hashes, accounts, leases and sessions of a state, but no history, and only the keys of
  /// links. It takes no command, and no client may read its keys.
  [[nodiscard]] bool is_outline() const { return is_outline_; }
  /// Frees the value of a key without history. The figures stay. Only for a store that takes no further command.
  void discard_value(std::string_view key);

  [[nodiscard]] log_index applied() const { return applied_; }
  [[nodiscard]] revision current() const { return current_; }
  /// The lowest revision that can be read; 0 before the first compaction.
  [[nodiscard]] revision compacted() const { return compacted_; }
  /// The lowest revision from which on `history` knows all changes. Usually compacted(). If the store lacks the
  /// deletions of that revision, it is the next one until the next compaction.
  [[nodiscard]] revision history_floor() const { return compacted_ < history_from_ ? history_from_ : compacted_; }
  /// Keeps the changes after the revision in `history` on this node, although the cluster compacts them automatically.
  /// A client's compaction still removes them. So does one that would leave more than `bytes_max` retained. With 0
  /// bytes, it retains nothing.
  void retain_history(revision from, std::uint64_t bytes_max);
  /// `history` behaves as if this were the compacted revision. It is at most compacted(), and never goes down.
  [[nodiscard]] revision retained() const { return std::min(compacted_, retained_from_); }
  /// The number of keys that exist now.
  [[nodiscard]] std::uint64_t keys() const { return now_.keys; }
  /// The size of the existing keys and their values.
  [[nodiscard]] std::uint64_t bytes() const { return now_.bytes; }
  /// The size of everything that can be read, including history. It is about the memory that it takes without packing.
  [[nodiscard]] std::uint64_t stored_bytes() const {
    return now_.bytes + now_.keys * record_overhead + now_.attached * attachment_overhead +
           leases_.size() * lease_overhead + history_bytes() + standby_.staged_bytes();
  }
  /// The part of stored_bytes() that only reads below current() can find.
  [[nodiscard]] std::uint64_t history_bytes() const { return left_behind().bytes - forgotten_sum_.bytes; }
  /// The memory of the keys and values, including history and what physical compaction has yet to free. It differs
  /// between nodes at the same applied index, like savings() and no other figure.
  [[nodiscard]] std::uint64_t held_bytes() const {
    return key_bytes_ + less_saved(meter_.value_bytes(), meter_.saved_bytes());
  }
  /// How much less memory than stored_bytes() and history_bytes() say the store takes.
  [[nodiscard]] packing_savings savings() const;
  [[nodiscard]] const operation_counts& operations() const { return operations_; }

  /// A hash of everything that can be read: the versions that reads from compacted() on can find, the tombstones above
  /// compacted(), both revisions, the settings, the level, the sessions and the leases. Equal on two nodes at the same
  /// applied index, regardless of their physical compaction. O(1).
  [[nodiscard]] std::uint64_t content_hash() const;
  /// A hash of only the versions that can be read, from compacted() up to `at`. Equal on two nodes with the same
  /// compacted(), however far they are beyond `at`. O(log n).
  [[nodiscard]] std::uint64_t keys_hash(revision at) const;
  [[nodiscard]] std::uint64_t keys_hash() const { return keys_hash(current_); }
  /// content_hash(), computed anew from all versions. For tests.
  [[nodiscard]] std::uint64_t recompute_content_hash() const;

  /// Frees versions that the last compact command made unreachable, for at most changes_max changes, oldest first.
  /// Returns whether another call would free more. Keys that were deleted at compacted() itself stay until the next
  /// compaction, without their values. Versions that a pin or a reading needs stay too: call this again after it is
  /// gone, as after each compact command.
  bool compact_step(std::size_t changes_max) { return compactor_.step(changes_max); }
  [[nodiscard]] compactor& the_compactor() { return compactor_; }

  /// For further stores that share this one's heap.
  [[nodiscard]] const kv::options& the_options() const { return options_; }
  [[nodiscard]] page_heap& pages() const { return *options_.pages; }
  /// Takes part in a pass over pages(), which lasts until is_moving() ends.
  void begin_moving(page_heap::pass p);
  [[nodiscard]] bool is_moving() const { return mover_ != nullptr; }
  /// Visits about so many keys and versions for that pass, unless a command is under way. It changes no answer.
  /// Returns whether it found anything to do.
  bool move_step(std::size_t visits_max);

  /// The compact command to propose so that history stays within the settings. Empty if history is small enough, or
  /// exceeds the maximum number of revisions by less than options::compaction_slack. Ignores compactions that are
  /// proposed but not applied yet. `bytes_max` is a further limit beside the settings.
  [[nodiscard]] std::optional<revision> due_compaction(bool counts_revisions = true,
                                                       std::uint64_t bytes_max = UINT64_MAX) const;
  /// Empty before the first configure command.
  [[nodiscard]] const std::optional<kv::settings>& settings() const { return settings_; }
  /// The protocol level that every member supports, up to keyspace_level; 0 before the first raise_level. See also
  /// has_level().
  [[nodiscard]] std::uint16_t level() const { return level_; }
  /// Whether the data began in etcd or in a version before 0.6.0, whose clients may list members and renew leases
  /// without a user. It decides no command, and is in no hash.
  [[nodiscard]] bool is_lenient() const { return is_lenient_; }
  /// Makes a copy of `default` fit to be another keyspace.
  void become_tenant() {
    level_ = link_level;
    begin_timeline({});
  }
  [[nodiscard]] const kv::timelines& timelines() const { return timelines_; }
  /// Call it between two commands. See timelines::begin().
  void begin_timeline(timeline_id id) {
    if (id != timelines_.newest())
      times_.begin(0, current_, compacted_); // a leader of an earlier version tells no time
    timelines_.begin(id, current_);
  }
  [[nodiscard]] const revision_times& times() const { return times_; }
  /// Change them only between two commands.
  [[nodiscard]] revision_times& times() { return times_; }
  /// For a state that must equal that of an earlier version.
  void forget_timelines() { timelines_ = {}; }
  [[nodiscard]] const kv::sessions& sessions() const { return sessions_; }
  [[nodiscard]] const kv::leases& leases() const { return leases_; }
  [[nodiscard]] const kv::accounts& accounts() const { return accounts_; }
  [[nodiscard]] const standby_state& standby() const { return standby_; }
  /// The copies that the store protects. Below link_level there are none, because earlier versions protect nothing.
  [[nodiscard]] const kv::copies* copies() const { return level_ >= link_level ? &copies_ : nullptr; }
  /// Whether the caller may do this now (decision.hpp). Only `default` reaches keyspace_level. From then on, any tenant
  /// can be its client, so a request that concerns all keyspaces needs a proven caller.
  [[nodiscard]] result<void> allows(const caller& by, const any_request& what) const {
    if (level_ >= keyspace_level && !accounts_.enabled() && by.how != caller::kind::member &&
        concerns_all_keyspaces(what))
      return error(errc::permission_denied);
    return kv::decide(accounts_, leases_, by, what);
  }
  /// Reports all further changes of the leases to `l`; null: to nobody. There is one listener at a time. It must
  /// outlive the store or be removed. A state from a snapshot is another store, which needs its own call.
  void listen(lease_listener* l) { leases_.listen(l); }

 private:
  friend class compactor;
  friend class comparison;
  friend class folders;
  friend class history;
  friend class page_mover;
  friend class reading;
  friend class snapshot_cursor;
  friend class standby_writer;
  friend class store_builder;
  class walk;
  class page;

  /// The estimated memory of a lease, and the additional memory of a key that is attached to one.
  static constexpr std::uint64_t lease_overhead = 160;
  static constexpr std::uint64_t attachment_overhead = 16;

  /// Figures of the whole store.
  struct totals {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
    std::uint64_t attached = 0;      ///< keys that are attached to leases
    std::uint64_t versions_hash = 0; ///< the sum over all readable versions
  };

  /// The revision that a command is making, and its changes so far.
  struct change {
    revision main;
    std::uint32_t subs = 0; ///< the number of its changes, which are the last ones in changes_
    superseded sum_before;  ///< the total of changes_ before the command
  };

  /// The room that is left in a reply. The first item always fits.
  class reply_room {
   public:
    explicit reply_room(std::size_t bytes_max = reply_bytes_max)
        : most_(bytes_max)
        , left_(bytes_max) {}
    [[nodiscard]] std::size_t most() const { return most_; }
    [[nodiscard]] std::size_t taken() const { return most_ - left_; }
    /// Lets nothing further fit.
    void close() {
      left_ = 0;
      untouched_ = false;
    }
    [[nodiscard]] bool take(std::size_t bytes) {
      if (bytes > left_ && !untouched_) return false;
      left_ -= bytes < left_ ? bytes : left_;
      untouched_ = false;
      return true;
    }

   private:
    std::size_t most_;
    std::size_t left_;
    bool untouched_ = true;
  };

  /// The state of one command or reading that runs in slices.
  struct run_state {
    run_state();
    kv::work work;
    revision at;    ///< the revision that compares see, and reads without a revision if the command makes none
    revision floor; ///< the lowest readable revision
    change* making = nullptr; ///< null: it only reads
    reply_room room;
    paging how; ///< for a reading
    bool answered = true;
    std::size_t visits_max = 0; ///< for compares and ranges; 0: no limit
    std::size_t visits = 0;
    std::optional<errc> failed; ///< why everything that it did must be undone
  };

  /// Which list each transaction runs, outer before inner, in order.
  using path = boost::container::small_vector<bool, 16>;

  void start(const put& p);
  void start(const delete_range& d);
  void start(const txn& t);
  void start(const compact& c);
  void start(const configure& c);
  void start(const open_session& o);
  void start(const close_session& c);
  void start(const pass_time& t);
  void start(const raise_level& r);
  void start(const grant_lease& g);
  void start(const revoke_lease& r);
  void start(const expire_lease& e);
  void start(const auth_command& c);
  [[nodiscard]] result<void> admit(const command& c, const caller& by);
  void note_token();
  [[nodiscard]] sliced<result<reply>> execute(const delete_range& d);
  [[nodiscard]] sliced<result<reply>> execute(const txn& t);
  [[nodiscard]] sliced<result<reply>> end_lease(lease_id id);
  [[nodiscard]] sliced<result<reply>> execute_reads(const txn& t, run_state& s);
  [[nodiscard]] sliced<result<range_reply>> execute_read(const range_request& r, run_state& s) const;

  // Evaluate the compares of a transaction, and check whether its operations can then run.
  [[nodiscard]] sliced<bool> decide(const txn& t, path& decided, run_state& s) const;
  [[nodiscard]] sliced<bool> holds(const compare& c, run_state& s) const;
  [[nodiscard]] bool holds_for_one(const compare& c, revision at) const;
  [[nodiscard]] result<void> check(const put& p) const;
  [[nodiscard]] result<void> check(const range_request& r) const;
  [[nodiscard]] static result<void> check_readable(revision r, revision floor, revision latest);
  [[nodiscard]] result<void> check(const txn& t, path::const_iterator& decided, const run_state& s) const;

  // Run checked operations. False: failed; the reason is in the state.
  [[nodiscard]] put_reply run(const put& p, change& c);
  [[nodiscard]] bool run(const put& p, put_reply& done, run_state& s);
  [[nodiscard]] sliced<bool> run(const delete_range& d, delete_range_reply& done, run_state& s);
  [[nodiscard]] bool erase_one(const delete_range& d, delete_range_reply& done, run_state& s);
  [[nodiscard]] bool erase(record& r, std::optional<key_tree::iterator> at, bool prev_kv, delete_range_reply& done,
                           run_state& s);
  [[nodiscard]] sliced<bool> run(const range_request& r, range_reply& done, run_state& s) const;
  [[nodiscard]] sliced<bool> run(const txn& t, txn_reply& done, path::const_iterator& decided, run_state& s);
  [[nodiscard]] sliced<bool> undo(run_state& s);

  // Read a range at a revision.
  [[nodiscard]] sliced<bool> read(const range_request& r, revision when, range_reply& done, run_state& s) const;
  [[nodiscard]] sliced<bool> read_in_order(const range_request& r, revision when, range_reply& done,
                                           run_state& s) const;
  [[nodiscard]] sliced<bool> read_sorted(const range_request& r, revision when, range_reply& done, run_state& s) const;
  [[nodiscard]] sliced<bool> count(const range_request& r, revision when, range_reply& done, run_state& s) const;
  [[nodiscard]] bool read_one(const range_request& r, revision when, range_reply& done, run_state& s) const;
  /// Counts a visit of a compare or range. False: the limit is exceeded.
  [[nodiscard]] static bool look(run_state& s);
  /// Whether the live records in the tree are those that are live at the revision.
  [[nodiscard]] bool exact(revision when) const { return when == (making_.main ? making_.main : current_); }

  struct placed {
    record* of;
    std::optional<key_tree::iterator> at; ///< if known
  };
  /// The record of the key. Creates it if needed.
  placed record_of(std::string_view key);
  void start_change();
  /// Gives the record its next version and updates all sums. `at` is its position in the tree, if known.
  void write(record& r, version_parts parts, change& c, std::optional<key_tree::iterator> at);
  /// Likewise for the tombstone of a live key.
  void write_tombstone(record& r, change& c, std::optional<key_tree::iterator> at);
  void complete(const change& c);
  [[nodiscard]] std::uint64_t content_hash(std::uint64_t versions, std::uint64_t sessions, std::uint64_t leases,
                                           std::uint64_t accounts) const;
  /// The sums of all versions that changes up to current() replaced.
  [[nodiscard]] const superseded& left_behind() const { return making_.main ? making_.sum_before : changes_.total(); }
  void forget_up_to(revision floor);
  /// Call it just before the version is destroyed.
  void forget(const version& v);
  void remove(record& r);
  /// The lowest revision that a read at r needs to be readable.
  [[nodiscard]] revision floor_for(revision r, reach how = reach::pinned) const {
    if (how == reach::held && !pinned_floors_.empty()) return std::min(compacted_, *pinned_floors_.begin());
    return kept_.contains(r) ? r : compacted_;
  }

  options options_;
  key_tree tree_; ///< owns the records
  key_index index_;
  /// Every change from the physical floor on, in order. The compactor frees them from the front.
  change_log changes_;
  compactor compactor_{*this};
  revision history_from_;                 ///< this node lacks earlier changes, or frees them
  superseded forgotten_sum_;              ///< over the changes at or below compacted_
  std::multiset<revision> pinned_floors_; ///< the lowest revisions that readings and pins need
  std::multiset<revision> kept_;          ///< the part of pinned_floors_ that comes from pin()
  std::uint64_t paused_readings_ = 0;     ///< so many readings have ever paused
  std::set<std::uint64_t> open_readings_; ///< the numbers of those that have not ended
  std::vector<snapshot_cursor*> cursors_;
  std::unique_ptr<page_mover> mover_;
  revision retained_from_{UINT64_MAX};
  std::uint64_t retained_bytes_max_ = 0;

  log_index applied_;
  revision current_{1};
  revision compacted_;
  /// The highest revision that a client has compacted; at most compacted_. It decides only the answer to a compact
  /// command. Earlier versions do not know it, so it is in no hash.
  revision compacted_by_clients_;
  std::optional<kv::settings> settings_;
  std::uint16_t level_ = 0;
  bool is_lenient_ = false;
  bool is_outline_ = false;
  kv::sessions sessions_;
  kv::leases leases_;
  kv::accounts accounts_;
  kv::copies copies_;
  standby_state standby_;
  kv::timelines timelines_;
  revision_times times_;
  totals now_;                  ///< at current_
  totals changed_;              ///< including the revision that is being made
  std::uint64_t key_bytes_ = 0; ///< the keys of all records
  value_packer packer_;
  packing_meter meter_;
  mutable operation_counts operations_;

  // The command under way.
  log_index beginning_;    ///< 0: none
  session_call call_;      ///< set if the command belongs to a session
  std::string_view token_; ///< the caller's, until its use is noted
  log_index asker_;        ///< the user who gave it, by the entry that added the user; 0: none was needed
  change making_;          ///< main is 0 if no revision is being made
  std::optional<run_state> state_;
  std::optional<sliced<result<reply>>> running_;
  std::optional<result<reply>> outcome_;
};

/// Whether the features of that level may be used.
[[nodiscard]] inline bool has_level(const store& s, std::uint16_t level) {
  return level == standby_level ? s.standby().is_supported() : s.level() >= level;
}

/// The approximate memory of everything that can be read.
[[nodiscard]] inline std::uint64_t memory_bytes_of(const store& s) {
  return less_saved(s.stored_bytes(), s.savings().all_bytes());
}

/// Bytes that the item takes in a reply.
[[nodiscard]] inline std::size_t item_bytes(const key_value_view& kv) {
  return kv.key.size() + kv.value.size() + reply_item_bytes;
}

/// The version as clients see it.
[[nodiscard]] inline key_value_view view_of(const record& r, const version& v) {
  return {r.key(), value_view(v), v.create(), v.mod, v.number(), v.lease()};
}

} // namespace quorumd::kv
