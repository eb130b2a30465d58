#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/archive/format.hpp"
#include "daemon/archive/stamp_order.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/catalog.hpp"

#include <map>
#include <memory>
#include <optional>

namespace quorumd::archive {

/// The state of a group, and its place in the log.
struct group_state {
  storage::snapshot_info info;
  node::applier::state state;
};

/// Applies archived entries to a group's state, with the members' own appliers. It has no clock: a lease ends only by
/// an entry.
class group_replay final : private node::apply_queues::owner {
 public:
  /// The state is of `from_ms` or later. The replay stops before the first command of the second `until_ms` or a later
  /// one.
  group_replay(group_state from, std::uint64_t from_ms, std::uint64_t until_ms);

  /// Whether the snapshot already had such a command.
  [[nodiscard]] bool began_too_late() const { return std::uint64_t{1000} * newest_s_ >= until_ms_; }
  /// Skips the entries that the state has. `piece_ms` is the time of the section's piece.
  [[nodiscard]] result<> take(const section& s, std::uint64_t piece_ms);
  [[nodiscard]] client::log_position position() const { return {info_.mark.index, info_.mark.term}; }
  [[nodiscard]] std::uint64_t root_hash() const { return root_.store().content_hash(); }
  [[nodiscard]] std::uint64_t entries() const { return entries_; }
  [[nodiscard]] std::uint64_t hashes_compared() const { return hashes_compared_; }
  /// Whether a command without a known time has ended it.
  [[nodiscard]] bool lacked_time() const { return has_ended_ && !knows_time_; }
  /// Nothing but the destructor may follow.
  [[nodiscard]] group_state release();

 private:
  void change_catalog(entry e) override;
  void work_came(kv::keyspace_id id) override { drain(*tenants_.at(id)); }
  void replace_stores(std::vector<node::applier::tenant_store>& stores) override;

  [[nodiscard]] bool ends_before(const entry& e, bool may_be_late);
  [[nodiscard]] result<> apply(const entry& e);
  void add(node::applier::tenant_store t);
  void change(const node::catalog::item& from, const client::keyspace_record& to, log_index index);
  void drain(node::applier& state);

  const std::uint64_t until_ms_;
  storage::snapshot_info info_;
  node::sink_set sinks_;
  node::pending_table pending_{sinks_};
  node::observer nobody_;
  std::vector<node::applier::tenant_store> first_tenants_;
  node::applier root_;
  node::apply_queues queues_{root_, pending_, sinks_};
  std::map<kv::keyspace_id, std::unique_ptr<node::applier>> tenants_;
  std::vector<entry> next_;
  std::map<log_index, std::uint64_t> hashes_; ///< the member's
  std::optional<failure> stopped_;
  kv::unix_seconds newest_s_ = 0; ///< in the snapshot
  stamp_order stamps_;
  std::uint64_t entries_ = 0;
  std::uint64_t hashes_compared_ = 0;
  bool knows_time_ = false;
  bool has_ended_ = false;
};

} // namespace quorumd::archive
