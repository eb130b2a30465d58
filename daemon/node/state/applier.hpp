#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/keyspace_id.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/kv/watch_hub.hpp"
#include "daemon/node/common/members/membership.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/requests/pending_table.hpp"
#include "daemon/node/common/requests/sink_set.hpp"
#include "daemon/node/state/command_reader.hpp"
#include "daemon/node/state/command_rules.hpp"
#include "daemon/node/state/watches.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// The timeline that a leader's first entry begins.
[[nodiscard]] kv::timeline_id timeline_of(const entry& leader_start);

/// The replicated state of one keyspace. Only committed entries, in index order, and snapshots change it. An entry
/// whose work grows with the state is applied in slices, so that the group continues meanwhile. Watchers hear of each
/// change before the next entry begins. While compacted history waits to be freed, the store's memory does not grow,
/// however fast entries come. While pages are emptied, that gets half of each slice. Belongs to the group's loop.
class applier {
 public:
  /// The store of a tenant.
  struct tenant_store {
    kv::keyspace_id id;
    std::uint64_t index_offset = 0; ///< see index_offset()
    std::unique_ptr<kv::store> store;
  };
  struct state {
    std::unique_ptr<kv::store> store;
    membership members;
    std::vector<tenant_store> tenants{}; ///< ascending. They only travel with the state: no applier holds any
    bool is_packed = false;              ///< it comes from a packed snapshot
  };

  applier(state s, bool witness, pending_table& pending, sink_set& sinks, observer& o, kv::watch_hub_options w = {})
      : state_(std::move(s))
      , watches_(*state_.store, w)
      , witness_(witness)
      , pending_(pending)
      , sinks_(sinks)
      , observer_(o) {}

  /// Takes committed entries. They follow those that were taken before.
  void take(std::vector<entry>& committed);
  void take(entry e);
  /// From now on, other keyspaces get some of the log's entries. All entries up to `reached` were handed out.
  void share_log(const log_index& reached) { reached_ = &reached; }
  /// Runs the step when all entries up to the index are applied, and before any later one. The index is not below that
  /// of a taken entry or of an earlier step. The step is repeated, once a slice, until it returns true.
  void at(log_index index, std::function<bool()> step);
  /// Whether no entry and no step waits.
  [[nodiscard]] bool drained() const { return waiting_.empty() && steps_.empty(); }
  /// Bytes of the entries that wait.
  [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }
  /// Whether proceed() has nothing to do now.
  [[nodiscard]] bool idle() const { return (drained() || awaits_saved_commit()) && told_; }
  [[nodiscard]] log_index saved_commit() const { return saved_commit_.value_or(log_index()); }
  /// A restart applies the log at least up to this index. A change of rights beyond it waits, so that this member never
  /// goes back behind rights that it has enforced. Until the first call, nothing waits.
  void commit_saved(log_index index) { saved_commit_ = std::max(saved_commit_.value_or(index), index); }
  /// Whether the next entry waits for commit_saved().
  [[nodiscard]] bool awaits_saved_commit() const { return changes_rights_ && waiting_.front().index() > saved_commit_; }
  /// Applies taken entries up to about that cost, and answers their clients. Returns the cost: 1 for an entry, 1 for
  /// each KiB of its payload, and 1 for each record that it visits or frees. Stops for good before an entry that this
  /// version does not understand, because the state would differ from the other members'.
  std::size_t proceed(std::size_t cost_max);
  /// For a replay without a loop: frees all compacted history, and empties the sparse pages. No reading may be open.
  void free_memory();
  struct unknown_entry {
    log_index index;
    quorumd::term term;
    std::string part; ///< the part that this version does not understand

    [[nodiscard]] std::string message() const;
  };
  /// The entry before which it has stopped for good.
  [[nodiscard]] const std::optional<unknown_entry>& stopped_at() const { return stopped_at_; }
  /// A snapshot replaces the state, and every entry that was taken. Returns the old state, which may take long to free.
  /// Nothing may pin it any more.
  [[nodiscard]] state replace(state s);
  /// Within a step: continues with another store, which has no watchers. Returns the old one.
  [[nodiscard]] std::unique_ptr<kv::store> continue_with(std::unique_ptr<kv::store> other, std::uint64_t index_offset);

  /// The clients hear of each command that took rights from users, before they get the changes of the next command.
  void report_lost_rights(quorumd::node::watches& to) { watch_clients_ = &to; }
  /// Asks the rules about every further command. They must outlive the last call that asks them.
  void obey(command_rules& rules) { rules_ = &rules; }
  /// Whether the store gives up its history before its quota refuses a put.
  [[nodiscard]] bool compacts_when_full() const { return rules_ == nullptr || rules_->compacts_when_full(); }
  /// Whether it also does so for a member's memory limit. Rules decide alike on all members, so they know no such
  /// limit.
  [[nodiscard]] bool compacts_for_memory() const { return rules_ == nullptr; }
  /// Whether the snapshot that was loaded last is packed.
  [[nodiscard]] bool began_packed() const { return state_.is_packed; }
  /// Gives the state away. Nothing but the destructor may follow.
  [[nodiscard]] state release() { return std::move(state_); }

  /// The audit log hears only of entries after this one. It heard of the others before the node's restart.
  void audit_after(log_index recovered) { audited_ = recovered; }
  /// Whether the members or their incarnations may have changed since the last call.
  [[nodiscard]] bool members_changed() { return std::exchange(members_changed_, false); }

  /// The state has the effects of all entries of the log up to this one.
  [[nodiscard]] log_index applied() const {
    return reached_ == nullptr ? state_.store->applied() : applied_of_shared();
  }
  /// The store knows each entry by an index that is so much higher than the log's. A store that was loaded from a
  /// snapshot names users and leases by indexes of another log, which must not come again.
  [[nodiscard]] std::uint64_t index_offset() const { return index_offset_; }
  void set_index_offset(std::uint64_t offset) { index_offset_ = offset; }
  [[nodiscard]] kv::store& store() { return *state_.store; }
  [[nodiscard]] const kv::store& store() const { return *state_.store; }
  [[nodiscard]] kv::watch_hub& watches() { return watches_; }
  [[nodiscard]] const kv::watch_hub& watches() const { return watches_; }
  [[nodiscard]] const membership& members() const { return state_.members; }
  /// Whether the store is the outline of a snapshot whose keys are being loaded. It takes no entry meanwhile.
  [[nodiscard]] bool is_loading() const { return store().is_outline(); }
  [[nodiscard]] bool is_witness() const { return witness_; }
  /// The hashes of the state at the last multiples of mark_interval, ascending, and now. Members that apply entries at
  /// different times still have one index in common, unless one lags far.
  [[nodiscard]] std::vector<client::state_mark> marks() const;
  static constexpr std::uint64_t mark_interval = 1024;

 private:
  [[nodiscard]] log_index applied_of_shared() const;
  [[nodiscard]] bool run_steps();
  [[nodiscard]] bool must_free_history();
  [[nodiscard]] bool begin(const entry& e);
  [[nodiscard]] bool begin_command(const entry& e);
  [[nodiscard]] bool changes_rights(const kv::command& c) const;
  [[nodiscard]] bool stop_at(const entry& e, const std::string& what);
  void finish(const entry& e);
  void answer_by_ruling(const entry& e);
  void audit(const entry& e, const kv::result<kv::reply>& r);
  void audit_deletion(const entry& e, const kv::reply& r);
  void look_for_lost_rights();
  [[nodiscard]] client::state_mark mark_now() const;
  void mark();
  [[nodiscard]] std::size_t tell(std::size_t visits_max, bool entries_wait);
  void answer(const entry& e, const kv::result<kv::reply>& r);
  [[nodiscard]] bool somebody_waits(const entry& e) const;

  state state_;
  kv::watch_hub watches_;
  bool told_ = true;   ///< watchers have heard of everything that is applied
  const bool witness_; ///< commands are withheld from this node, and its state has no data
  pending_table& pending_;
  sink_set& sinks_;
  observer& observer_;
  std::deque<entry> waiting_; ///< taken and not applied
  std::size_t queued_bytes_ = 0;
  std::uint64_t footprint_max_ = 0; ///< above it, compacted history is freed before the next entry
  std::list<std::pair<log_index, std::function<bool()>>> steps_;
  const log_index* reached_ = nullptr; ///< null: this applier gets all entries
  std::uint64_t index_offset_ = 0;
  std::optional<kv::logged_command> command_; ///< the first one's, while it is being applied
  std::optional<std::string> audited_user_;   ///< its caller, if the audit log has it. The command may delete that user
  bool changes_rights_ = false;               ///< that command does
  std::optional<log_index> saved_commit_;
  command_rules* rules_ = nullptr;
  std::optional<command_rules::ruling> ruling_; ///< the first entry's, in place of command_
  command_reader reader_;
  log_index audited_;
  bool members_changed_ = false;
  quorumd::node::watches* watch_clients_ = nullptr;
  std::uint64_t losses_seen_ = 0; ///< see kv::accounts::losses()
  std::optional<unknown_entry> stopped_at_;
  std::vector<client::state_mark> marks_;
};

} // namespace quorumd::node
