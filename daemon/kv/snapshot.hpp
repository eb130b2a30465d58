#pragma once

#include "daemon/kv/base_filter.hpp"
#include "daemon/kv/base_table.hpp"
#include "daemon/kv/change_sorter.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/spared_versions.hpp"
#include "daemon/kv/store.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::kv {

/// The state at the moment of a snapshot, without sessions, leases and the versions of keys. The settings are a section
/// of their own.
struct snapshot_header {
  log_index applied;
  revision current;
  revision compacted;
  std::optional<kv::settings> settings;
  std::uint16_t level = 0;        ///< store::level()
  std::uint64_t time_ms = 0;      ///< the log's time, which ends sessions
  std::uint64_t content_hash = 0; ///< store::content_hash(), with which the builder proves that nothing is missing
  /// So many of the revisions up to `compacted` are above the last compaction of a client.
  std::uint64_t compacted_unasked = 0;
  /// The records may lack tombstones of the revision `compacted`, so no watch can begin there.
  bool lacks_floor_deletions = false;
  bool is_lenient = false; ///< store::is_lenient()
  std::vector<timeline> timelines{};
  std::vector<time_span> times{};

  friend bool operator==(const snapshot_header&, const snapshot_header&) = default;
};

/// One version of a key. A tombstone has version 0, no value, no lease and create_revision 0.
struct record_view {
  std::string_view key;
  std::string_view value;
  revision create_revision;
  revision mod_revision;
  std::uint32_t sub = 0; ///< the place of the change within its revision, from 0
  std::uint64_t version = 0;
  lease_id lease;
  std::string_view base{}; ///< if it is not empty, `value` is a delta against it (value_delta.hpp)

  [[nodiscard]] bool tombstone() const { return version == 0; }
  friend bool operator==(const record_view&, const record_view&) = default;
};

/// Whether a key can have a version with these numbers.
[[nodiscard]] constexpr bool are_sound_numbers(revision create, revision mod, std::uint64_t version) {
  return create.value() >= 2 && create <= mod && (version == 1) == (create == mod) && version - 1 <= mod - create;
}

/// The record's whole value, which is in `buffer` if it was packed. Empty if the delta is malformed.
[[nodiscard]] std::optional<std::string_view> whole_value(const record_view& r, std::string& buffer);

enum class snapshot_scope : std::uint8_t {
  all,
  /// Like `all`, but packed values stay packed. A store that is built from them takes no more memory than this one.
  /// The bases have only the bytes that the snapshot's values use.
  packed,
  /// Omits the parts that depend on a member's version or past, so that members can compare their snapshots.
  comparable,
};

/// Takes a snapshot of the store as it is when the cursor is made. Meanwhile the store can be written and compacted.
/// The cursor copies a version that it has yet to yield when compaction frees it, so later versions cost it nothing.
/// Several cursors may run at once. Belongs to the store's loop; must be destroyed before the store.
class snapshot_cursor {
 public:
  explicit snapshot_cursor(store& s, snapshot_scope scope = snapshot_scope::all, spared_meter* meter = nullptr);
  snapshot_cursor(const snapshot_cursor&) = delete;
  snapshot_cursor& operator=(const snapshot_cursor&) = delete;
  ~snapshot_cursor();

  [[nodiscard]] const snapshot_header& header() const { return header_; }
  /// store::savings() at the time of the snapshot; empty unless its scope is `packed`.
  [[nodiscard]] const std::optional<packing_savings>& savings() const { return savings_; }
  /// The clients' sessions at the time of the snapshot.
  [[nodiscard]] const std::vector<std::shared_ptr<const session_record>>& sessions() const { return sessions_; }
  /// The leases at the time of the snapshot. Read them before the records, because builders need them first.
  [[nodiscard]] lease_capture& leases() { return leases_; }
  /// The users, roles, permissions and tokens then.
  [[nodiscard]] const std::vector<account_item>& accounts() const { return accounts_; }
  [[nodiscard]] const standby_state& standby() const { return standby_; }
  /// Whether all records were yielded.
  [[nodiscard]] bool done() const { return done_; }
  /// The next records, ordered by key and then by revision: everything that can be read at the revisions from
  /// header().compacted to header().current, and their tombstones. A slice visits at most about bytes_max. It
  /// usually ends earlier, but not below an eighth of that, at a place that the records themselves determine. It may be
  /// empty before done(): while the cursor scans the bases, or if the store has gained many keys since. The views are
  /// valid until the next call, or the store's next apply, compact_step or move_step.
  [[nodiscard]] std::span<const record_view> next(std::size_t bytes_max);
  /// The keys and versions that the last call of next() visited.
  [[nodiscard]] std::size_t visits() const { return visits_; }
  /// The memory of the versions that only this cursor still holds.
  [[nodiscard]] std::uint64_t spared_bytes() const { return spared_.bytes(); }

 private:
  friend class compactor;
  friend class standby_writer;
  friend class store;
  struct slice_state;

  /// The store calls this before it frees the record's oldest version.
  void spare_oldest(const record& r);
  /// A standby calls this before it copies keys. They look older than the snapshot, and it has none from there on.
  void ignore_from(std::string_view key);
  [[nodiscard]] bool yield(const record& r, slice_state& s);
  /// Adds the version to the slice, and returns the bytes for which it counts there.
  [[nodiscard]] std::size_t yield(const record& r, const version& v);
  /// Likewise while it scans.
  [[nodiscard]] std::size_t scan(const version& v);
  [[nodiscard]] std::size_t first_version(const record& r) const;

  store& store_;
  snapshot_header header_;
  const std::optional<packing_savings> savings_;
  std::vector<std::shared_ptr<const session_record>> sessions_;
  lease_capture leases_;
  std::vector<account_item> accounts_;
  const standby_state standby_;
  std::optional<std::string> ignored_from_;
  std::string key_;  ///< the next key to yield,
  revision after_;   ///< and only its versions above this revision
  bool is_scanning_; ///< a first walk tells bases_ of all versions, and yields none
  bool done_ = false;
  std::size_t visits_ = 0;
  std::vector<record_view> slice_;
  std::deque<value_view> decoded_; ///< values of the slice
  std::string checked_;            ///< a buffer for one value
  base_filter bases_;
  spared_versions spared_;
};

/// How the restored state differs from the snapshot's.
struct restoration {
  /// Leave out later changes; 0: restore all. A lease that has ended since then returns with the shortest time.
  revision as_of;
  std::uint64_t raise = 0; ///< add this to the current revision
  /// End all sessions, because they belong to another cluster.
  bool without_sessions = false;
  /// Do not compare the content hash, because an earlier version computed it in another way.
  bool other_hash = false;
  /// Drop what a former standby has left. With `raise`, also make an ordinary store of a whole standby.
  bool without_standby = false;
  /// Check everything, but build only an outline; see store::is_outline().
  bool outline = false;
};

/// A record with its hash and a copy of its value. That is most of the work of loading it, and any thread can do it.
struct prepared_record {
  /// The heap is that of the store's options.
  prepared_record(page_heap& pages, const record_view& r);

  record_view view;
  std::uint64_t hash = 0;
  version::owner made;   ///< null if the record is packed, or invalid
  bool is_valid = false; ///< its value is not too large, and can be decoded
};

/// Builds a store from a snapshot's header, leases and records, in the order in which a cursor yields them. The input
/// may be anything: a contradiction is an error, after which the builder must be discarded.
class store_builder {
 public:
  /// With `how.as_of`, the content hash is not compared, because it covers the whole snapshot.
  store_builder(const options& o, const snapshot_header& header, const restoration& how = {});
  ~store_builder();

  /// At most once, before finish().
  void add(const kv::settings& s) { store_->settings_ = s; }
  /// The records are packed as in the store that had these savings. Without this call, the builder packs them itself.
  void add(const packing_savings& s) { savings_ = s; }
  [[nodiscard]] result<void> add(session_record s);
  [[nodiscard]] result<void> add(account_item i);
  /// Once without records, and then once for each staged part.
  [[nodiscard]] result<void> add(standby_head h, std::span<const source_record> staged);
  /// Add all leases before the first record.
  [[nodiscard]] result<void> add(const lease_record& l);
  /// Copies the record's bytes.
  [[nodiscard]] result<void> add(const record_view& r) { return add(prepared_record(store_->pages(), r)); }
  [[nodiscard]] result<void> add(prepared_record p);
  /// For a caller that must not block. After the last record, it does the work of finish() for about so many keys and
  /// changes. Returns whether more are left.
  [[nodiscard]] bool finish_some(std::size_t count);
  /// Returns the store. Its content_hash() equals the header's. Call it once, after the last record.
  [[nodiscard]] result<std::unique_ptr<store>> finish();

 private:
  [[nodiscard]] bool sound(const record_view& r) const;
  [[nodiscard]] bool opens(const record_view& r) const;
  [[nodiscard]] bool follows(const version& before, const record_view& r) const;
  void open_record(std::string_view key);
  [[nodiscard]] version::owner version_of(prepared_record& p);
  void note_change(const version& v, std::uint64_t hash);
  [[nodiscard]] result<void> close_record();
  void restore_standby();

  snapshot_header header_;
  restoration how_;
  std::unique_ptr<store> store_;
  const std::shared_ptr<page_heap> pages_; ///< for omitted_, which may outlive the store
  record* last_ = nullptr;
  record::owner omitted_;    ///< owns last_ if the outline omits that key
  key_tree::iterator place_; ///< the position of last_
  change_sorter changes_;
  std::optional<packing_savings> savings_;
  base_table bases_;
  std::optional<key_tree::iterator> unindexed_; ///< the first record that the index lacks
  std::uint32_t floor_changes_ = 0;             ///< how many changes of the compacted revision the store has
  bool lacks_floor_changes_ = header_.lacks_floor_deletions;
};

} // namespace quorumd::kv
