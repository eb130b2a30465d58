#pragma once

#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/keyspace/tenants/catalog_service.hpp"
#include "daemon/node/keyspace/upkeep/cluster_settings.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Sums over the tenants.
struct keyspace_totals {
  struct named {
    bool is_full = false;
    std::uint64_t stored_bytes = 0;
    std::string name;
    std::uint64_t quota_bytes = 0;
    std::uint64_t keys = 0;
    std::uint64_t revision = 0;

    friend auto operator<=>(const named&, const named&) = default;
  };
  /// `largest` has this many full keyspaces, and as many others.
  static constexpr std::ptrdiff_t named_max = 10;

  std::uint64_t count = 0;
  std::uint64_t keys = 0;
  std::uint64_t stored_bytes = 0;
  std::uint64_t leases = 0;
  std::uint64_t watches = 0;
  std::uint64_t full = 0;       ///< keyspaces at their quota
  std::uint64_t visits = 0;     ///< see keyspace_scheduler
  std::vector<named> largest{}; ///< descending

  void offer(const named& one) {
    largest.insert(std::ranges::upper_bound(largest, one, std::greater()), one);
    const auto alike = std::ranges::equal_range(largest, one.is_full, std::greater(), &named::is_full);
    if (std::ssize(alike) > named_max) largest.erase(alike.end() - 1);
  }

  keyspace_totals& operator+=(const keyspace_totals& other) {
    count += other.count;
    keys += other.keys;
    stored_bytes += other.stored_bytes;
    leases += other.leases;
    watches += other.watches;
    full += other.full;
    visits += other.visits;
    for (const named& one : other.largest) offer(one);
    return *this;
  }
};

/// All keyspaces of a group. It passes each request and each word of the ordering to the keyspace that it is for.
///
/// Every group has a root keyspace, with the id 0. Its state has the group's members, feature level and settings. The
/// catalog lists the others, which are tenants. Belongs to the group's loop.
class keyspace_set final : public state_machine {
 public:
  /// The state at the start of this member.
  struct origin {
    applier::state state;
    readiness::options member;
    bool witness = false;
  };
  struct dependencies {
    keyspace_host& host;
    password_hasher* passwords;
    coro::worker* worker;
    group_id group{1};
  };
  struct consensus {
    group_log& log;
    cluster_view& cluster;
  };
  /// Makes the ordering, which needs the state, before the keyspaces, which need the ordering. It may call only the
  /// functions of the state_machine that return the state.
  using connector = std::function<consensus(state_machine&)>;

  keyspace_set(const keyspace_options& o, const turn_context& c, const dependencies& d, origin from,
               const connector& connect);

  [[nodiscard]] keyspace& root() { return root_; }
  [[nodiscard]] const keyspace& root() const { return root_; }
  [[nodiscard]] const tenant_table& tenants() const { return table_; }
  [[nodiscard]] catalog_service& the_catalog() { return catalog_; }
  [[nodiscard]] tenant_context& context() { return context_; }
  [[nodiscard]] keyspace_totals totals() const;

  // --- for the group: see keyspace ---
  void admit(write_request r) override;
  void admit(read_request r);
  void room_returned();
  void maintain();
  void ask_ordering();
  [[nodiscard]] bool apply_some();
  void serve(coro::duration budget);
  [[nodiscard]] bool has_pages_left() const;
  [[nodiscard]] coro::time_point due() const { return turns_.due(); }
  [[nodiscard]] apply_queues& queues() override { return queues_; }

 private:
  /// The facts about the group that every keyspace must learn of when they change.
  struct standing {
    term leads_in; ///< 0: it does not lead, or lacks entries of earlier leaders
    bool leaderless = false;
    bool ready = false;
    friend bool operator==(const standing&, const standing&) = default;
  };

  applier& state_to_change() override { return state_; }
  pending_table& pending() override { return pending_; }
  [[nodiscard]] const readiness& ready() const override { return ready_; }
  void caught_up() override { ready_.caught_up(); }
  [[nodiscard]] health::board& conditions() const override { return root_.conditions(); }
  account_service& accounts() override { return root_.accounts(); }
  [[nodiscard]] bool has_due_settings() const override { return settings_.are_due(context_.log.serving_term()); }
  void answer_question(write_request r) override;
  void revocation_proposed(kv::keyspace_id in, lease_id lease, log_index index) override;
  void reads_confirmed(std::uint64_t number, std::optional<log_index> index) override;
  void retry_reads() override;
  void replace_state(const std::function<void()>& swap) override;
  void stopped_leading() override;
  void state_lost() override;

  /// Calls f with every keyspace, also with those that sleep.
  template <class F>
  void each(F f) const {
    f(context_.root);
    table_.each([&f](tenant& t) { f(t.the_keyspace()); });
  }
  /// Wakes the request's keyspace. Null: there is none, and the request has failed.
  [[nodiscard]] keyspace* keyspace_for(kv::keyspace_id id, const reply_to& to);
  void maintain_memory();
  void begin_moving_if_due();
  void report_full_tenants();
  void report_standbys();
  void follow_standing();
  [[nodiscard]] keyspace_options with_one_counter(keyspace_options o);

  std::vector<applier::tenant_store> recovered_; ///< until the constructor ends
  std::uint64_t deliveries_ = 0;                 ///< see kv::watch_hub_options
  pending_table pending_;
  applier state_; ///< the root keyspace's
  readiness ready_;
  apply_queues queues_;
  const consensus consensus_;
  keyspace root_;
  tenant_context context_;
  keyspace_scheduler turns_;
  tenant_table table_;
  catalog_service catalog_;
  cluster_settings settings_;
  standing standing_;
  log_index measured_;           ///< the stage_recorder and the ordering know that the queues have come so far
  std::uint64_t last_round_ = 0; ///< the reads of all keyspaces in one turn share an index

  const group_id group_;
  log_index tenants_judged_at_; ///< only entries fill a tenant, or make room in it
  coro::time_point next_judgement_;
  coro::time_point next_standby_report_;
  log_index standbys_sought_at_; ///< if there was none: only an entry makes one
};

} // namespace quorumd::node
