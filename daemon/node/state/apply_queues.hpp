#pragma once

#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/memory_budget.hpp"

#include <absl/container/node_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {

inline constexpr const char* keyspace_deleted = "the keyspace was deleted";

/// The appliers of all keyspaces in a group. It hands each committed entry to the applier of its keyspace. Commands of
/// different keyspaces commute, so each applier goes at its own pace, and a long command delays no other keyspace.
///
/// Until the first entry for the catalog, the root keyspace gets everything. Belongs to the group's loop.
class apply_queues {
 public:
  /// Owns the keyspaces besides the root keyspace.
  class owner {
   public:
    /// Applies the entry at once, because it may add or remove a keyspace for the next entries.
    virtual void change_catalog(entry e) = 0;
    /// The keyspace's applier has work.
    virtual void work_came(kv::keyspace_id id) = 0;
    /// Takes the stores of a snapshot, and gives the old ones back in their place.
    virtual void replace_stores(std::vector<applier::tenant_store>& stores) = 0;

   protected:
    ~owner() = default;
  };

  /// The stores count in `memory`, the node's budget.
  apply_queues(applier& root, pending_table& pending, sink_set& sinks,
               std::shared_ptr<memory_budget> memory = std::make_shared<memory_budget>())
      : root_{.state = &root}
      , pending_(pending)
      , sinks_(sinks)
      , memory_(std::move(memory))
      , reached_(root.applied())
      , timelines_{{reached_, root.store().timelines().newest()}} {}

  // --- for the owner ---
  void set_owner(owner& o) { owner_ = &o; }
  /// Tells the budget the memory of the keyspaces, with their users and roles.
  void count_memory();
  /// The applier is idle. `holder` keeps it in memory.
  void add(kv::keyspace_id id, applier& state, std::uint64_t index_offset, std::weak_ptr<void> holder);
  /// Later entries for the keyspace are refused.
  void remove(kv::keyspace_id id);
  /// See applier::at().
  void at(kv::keyspace_id id, log_index index, std::function<bool()> step);
  /// The snapshot in progress would keep much data that the state is about to free.
  void outdate_snapshot() { outdated_snapshot_ = true; }
  /// The appliers have gone on.
  void look();

  // --- for the ordering ---
  /// Takes committed entries. They follow those that were taken before.
  void take(std::vector<entry>& committed);
  /// See applier::replace().
  [[nodiscard]] applier::state replace(applier::state s);
  /// Whether outdate_snapshot() was called since the last call.
  [[nodiscard]] bool outdated_snapshot() { return std::exchange(outdated_snapshot_, false); }
  /// Whether the appliers must wait until snapshots have freed old versions. They never wait while a snapshot waits for
  /// one of them.
  [[nodiscard]] bool is_paused() const { return memory_->is_overdrawn() && open_visits_.use_count() == 1; }
  /// Whether the cluster has a catalog.
  [[nodiscard]] bool is_shared() const { return shared_; }
  /// Null if the group has no such keyspace.
  [[nodiscard]] const applier* find(kv::keyspace_id id) const;
  /// Every entry up to this one is applied, or waits in the queue of its keyspace. No later one was applied.
  [[nodiscard]] log_index reached() const { return shared_ ? reached_ : root_.state->applied(); }
  /// The first entry of the newest term, as far as the queues have come; 0 without a catalog.
  [[nodiscard]] log_index term_start() const { return term_start_; }
  /// The timelines of the taken entries by their first index, after that of the state before them. A store's table
  /// lacks those that made no revision in it.
  [[nodiscard]] const std::map<log_index, kv::timeline_id>& timelines() const { return timelines_; }
  /// Whether the table of any store has that timeline of the group. It visits all keyspaces.
  [[nodiscard]] bool stores_have(kv::timeline_id id) const;
  /// All keyspaces have applied the log up to here.
  [[nodiscard]] log_index applied() const;
  /// The ordering may count the entries up to here as applied, and hand out further ones.
  [[nodiscard]] log_index released() const { return has_room() ? reached() : applied(); }
  /// Bytes in all queues; 0 without a catalog.
  [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }
  [[nodiscard]] std::uint64_t stored_bytes() const { return root_.state->store().stored_bytes() + stored_bytes_; }
  /// stored_bytes() as the budget counts it. The next snapshot has at most about that size.
  [[nodiscard]] std::uint64_t memory_bytes() const;
  [[nodiscard]] memory_budget& memory() const { return *memory_; }
  /// As applier::marks(), with the sum of all keyspaces' hashes.
  [[nodiscard]] std::vector<client::state_mark> marks() const;

  /// Calls `visit` for each keyspace when it is exactly at reached(), at once or later. `place` counts them by id, from
  /// 0 for the root keyspace. `holder` keeps the keyspace in memory, also after its deletion. Returns their number.
  using visitor = std::function<void(std::size_t place, kv::keyspace_id, applier&, std::shared_ptr<void> holder)>;
  std::size_t visit_all(const visitor& visit);
  /// Likewise, for one tenant, which must exist. Its place is 0.
  void visit_one(kv::keyspace_id id, const visitor& visit) { visit_each({&others_.at(id)}, visit); }

  static constexpr std::size_t empty_keyspace_bytes = std::size_t{10} * 1024;
  static constexpr std::size_t queued_bytes_max = std::size_t{64} * 1024 * 1024;

 private:
  struct queue {
    applier* state = nullptr;
    kv::keyspace_id id{};
    std::weak_ptr<void> holder{};
    bool busy = false;
    std::uint64_t hash = 0; ///< its part of idle_hash_
    std::uint64_t stored_bytes = 0;
    std::uint64_t history_bytes = 0;
    std::uint64_t account_bytes = 0;
    kv::packing_savings saved{};
    std::optional<kv::timeline_id> timeline{}; ///< the group's, when its present store last began one
  };
  struct usage {
    std::uint64_t live_bytes = 0;
    std::uint64_t history_bytes = 0;
    std::uint64_t plain_bytes = 0;
    std::uint64_t stores = 0;
  };
  struct open_mark {
    client::state_mark mark;
    std::size_t missing = 0; ///< keyspaces
  };

  [[nodiscard]] bool has_room() const {
    const std::uint64_t limit = memory_->heap().limit();
    return queued_bytes_ < queued_bytes_max && (limit == 0 || queued_bytes_ <= limit / 32);
  }
  /// The sum over all keyspaces, as the budget counts it.
  [[nodiscard]] kv::packing_savings savings() const;
  void route(entry e);
  void begin_timeline(const entry& leader_start);
  void pass_timeline(queue& q);
  void begin_sharing();
  void make_busy(queue& q);
  void count(queue& q);
  void at(queue& q, log_index index, std::function<bool()> step);
  void mark();
  void visit_each(const std::vector<queue*>& all, const visitor& visit);
  [[nodiscard]] static std::uint64_t hash_of(kv::keyspace_id id, const applier& state);

  queue root_;
  pending_table& pending_;
  sink_set& sinks_;
  owner* owner_ = nullptr;
  const std::shared_ptr<memory_budget> memory_;
  usage counted_;                                                      ///< this group's part of the budget
  const std::shared_ptr<bool> open_visits_ = std::make_shared<bool>(); ///< each visit that waits holds a copy

  bool shared_ = false;
  bool outdated_snapshot_ = false;
  log_index reached_;
  log_index term_start_;
  std::map<log_index, kv::timeline_id> timelines_;
  absl::node_hash_map<kv::keyspace_id, queue> others_;
  std::vector<queue*> busy_;
  std::size_t queued_bytes_ = 0;
  std::uint64_t stored_bytes_ = 0;  ///< without the root keyspace
  std::uint64_t history_bytes_ = 0; ///< a part of stored_bytes_
  std::uint64_t account_bytes_ = 0; ///< without the root keyspace
  kv::packing_savings saved_;       ///< likewise
  std::uint64_t idle_hash_ = 0;     ///< the sum over the queues that are not busy
  std::deque<std::shared_ptr<open_mark>> marks_;
};

} // namespace quorumd::node
