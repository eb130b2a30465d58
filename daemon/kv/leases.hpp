#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/record.hpp"
#include "daemon/kv/result.hpp"

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::kv {

/// Maximum number of leases. A constant, since every node must judge alike.
inline constexpr std::size_t leases_max = 1'000'000;

/// A lease without its keys.
struct lease_record {
  lease_id id;
  std::int64_t ttl_s = 0; ///< the granted time to live
  log_index granted;      ///< the entry that granted it; distinguishes it from others with the same id
  std::optional<std::uint64_t> remaining_ms; ///< the time left, as a leader last recorded it; empty: all of it

  friend bool operator==(const lease_record&, const lease_record&) = default;
};

/// Learns how the leases change, in order. Changes that are undone are not reported, and others only when readers can
/// see them. The store makes the calls from within a command, so they must neither read nor change it.
class lease_listener {
 public:
  virtual ~lease_listener() = default;
  virtual void granted(const lease_record& l) = 0;
  /// The lease with this id that the entry `granted` created has ended.
  virtual void ended(lease_id id, log_index granted) = 0;
  /// The recorded time that the lease has left has changed.
  virtual void checkpointed(const lease_record& l) = 0;
};

class lease_capture;

/// The leases, a part of the state, and the keys that are attached to each: live keys whose newest version names the
/// lease. The leader measures the time; no lease ends by itself here. Reads see what readers of the store see, not the
/// revision that a command is still making.
class leases {
 public:
  [[nodiscard]] bool contains(lease_id id) const { return all_.contains(id); }
  [[nodiscard]] std::optional<lease_record> find(lease_id id) const;
  /// The lease with the next higher id. Start with {} to get all. Ids are ordered as unsigned numbers.
  [[nodiscard]] std::optional<lease_record> next(lease_id after) const;
  [[nodiscard]] std::size_t size() const { return all_.size(); }
  /// At most keys_max attached keys after `after`, in order. An empty `after` starts at the first. The views are valid
  /// until the store's next begin or proceed.
  [[nodiscard]] std::vector<std::string_view> keys(lease_id id, std::string_view after, std::size_t keys_max) const;
  /// The first attached key at or after `from`. The view is valid as long as those of keys().
  [[nodiscard]] std::optional<std::string_view> key_from(lease_id id, std::string_view from) const;
  /// A hash of the leases without their keys; 0 without leases.
  [[nodiscard]] std::uint64_t hash() const { return hash_; }
  /// The same hash, computed anew. For tests.
  [[nodiscard]] std::uint64_t recompute_hash() const;

  // Only the store calls the functions below.

  /// Grants a lease. Without an id, the store derives one from the log entry: positive as a signed number, and not in
  /// use.
  [[nodiscard]] result<lease_record> grant(log_index at, const grant_lease& g);
  /// Ends a lease that has no keys left.
  void end(lease_id id);
  void checkpoint(const lease_checkpoint& c);
  /// Gives an existing lease another time to live, and all of it. Only for a standby, whose leases nobody counts.
  void set_ttl(lease_id id, std::int64_t ttl_s);
  /// Gives all leases their full time.
  void void_checkpoints();
  /// Adds a lease from a snapshot, which must have been granted at or below the index `applied`. Returns
  /// `snapshot_record` if the lease contradicts itself or others.
  [[nodiscard]] result<void> restore(const lease_record& l, log_index applied);
  void listen(lease_listener* l) { listener_ = l; }

  /// Moves a key from one lease to another (0: none) in the revision that a command is making. Readers see it after
  /// settle().
  void move(record& r, lease_id from, lease_id to, revision making);
  /// Undoes such a move: the key returns from `to` to `from`.
  void take_back(record& r, lease_id from, lease_id to);
  void settle();
  /// Attaches a key while the store is built.
  void attach(record& r, lease_id to);
  /// An attached key has got another record.
  void replace(lease_id id, record& from, record& to);
  /// The first attached key, including changes of the revision that is being made; null if there is none.
  [[nodiscard]] record* first_key(lease_id id) const;
  /// Frees some memory of earlier moves. Frees more at a time the more there is.
  void tidy();
  [[nodiscard]] std::size_t left_behind() const { return left_behind_size_; }

 private:
  friend class lease_capture;

  struct by_key {
    using is_transparent = void;
    bool operator()(const record* a, const record* b) const { return a->key() < b->key(); }
    bool operator()(const record* a, std::string_view b) const { return a->key() < b; }
    bool operator()(std::string_view a, const record* b) const { return a < b->key(); }
  };
  struct lease {
    lease_record is;
    absl::btree_set<record*, by_key> keys; ///< including the revision that is being made
  };
  struct place {
    lease_id from;
    std::string_view key;
    friend auto operator<=>(const place&, const place&) = default;
  };
  /// A key that the revision in progress takes from the lease.
  struct moved {
    lease_id from;
    const record* of;
    [[nodiscard]] place at() const { return {from, of->key()}; }
  };
  struct by_place {
    using is_transparent = void;
    bool operator()(const moved& a, const moved& b) const { return a.at() < b.at(); }
    bool operator()(const moved& a, const place& b) const { return a.at() < b; }
    bool operator()(const place& a, const moved& b) const { return a < b.at(); }
  };
  using moved_set = absl::btree_set<moved, by_place>;
  using table = absl::btree_map<lease_id, std::unique_ptr<lease>>;

  [[nodiscard]] lease& of(lease_id id) const;
  [[nodiscard]] bool shows(const record& r, lease_id of) const;
  void changes(const lease_record& before) const;

  table all_;
  std::uint64_t hash_ = 0; ///< the sum over the leases
  lease_listener* listener_ = nullptr;
  std::vector<lease_capture*> captures_;

  revision making_; ///< 0: all moves are visible to readers
  moved_set moved_;
  std::vector<moved_set> left_behind_; ///< earlier moves; large sets are freed in small steps
  std::size_t left_behind_size_ = 0;
};

/// Yields the leases as they were when this object was made, in slices, while the leases change. `applied` is the last
/// entry that changed them. Must be destroyed before the leases.
class lease_capture {
 public:
  lease_capture(leases& of, log_index applied);
  lease_capture(const lease_capture&) = delete;
  lease_capture& operator=(const lease_capture&) = delete;
  ~lease_capture();

  /// The next leases in the order of their ids. Visits at most visits_max of them. May be empty before done(). The span
  /// is valid until the next call.
  [[nodiscard]] std::span<const lease_record> next(std::size_t visits_max);
  [[nodiscard]] bool done() const { return done_; }
  /// The number of leases that the last call of next() visited.
  [[nodiscard]] std::size_t visits() const { return visits_; }

 private:
  friend class leases;

  leases& of_;
  const log_index applied_;
  lease_id last_;                            ///< all leases up to this one were yielded
  std::map<lease_id, lease_record> changed_; ///< later leases that have changed since, as they were
  bool done_ = false;
  std::size_t visits_ = 0;
  std::vector<lease_record> slice_;
};

} // namespace quorumd::kv
