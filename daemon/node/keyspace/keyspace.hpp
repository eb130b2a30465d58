#pragma once

#include "daemon/node/accounts/account_service.hpp"
#include "daemon/node/keyspace/keyspace_options.hpp"
#include "daemon/node/leases/lease_service.hpp"
#include "daemon/node/members/cluster_view.hpp"
#include "daemon/node/ordering/state_machine.hpp"
#include "daemon/node/ordering/turn_context.hpp"
#include "daemon/node/reads/read_path.hpp"
#include "daemon/node/requests/command_log.hpp"
#include "daemon/node/state/watches.hpp"
#include "daemon/node/upkeep/cluster_settings.hpp"
#include "daemon/node/upkeep/history_limits.hpp"
#include "daemon/node/upkeep/session_time.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>

namespace quorumd::node {

/// A store with its watches, leases, users, quota, history limits, sessions and settings. It gets committed commands
/// and answers requests. Belongs to the group's loop.
class keyspace final : public state_machine {
 public:
  /// The state at the start of this member.
  struct origin {
    applier::state state;
    readiness::options member;
    bool witness = false;
  };
  struct seams {
    password_hasher* passwords = nullptr; ///< null: requests with passwords are refused
    /// Runs the function in the next turn.
    std::function<void(std::function<void()>)> later;
  };

  keyspace(const keyspace_options& o, const turn_context& c, seams s, origin from);
  ~keyspace() override;
  /// Call it once, before the first turn. The ordering is made after the keyspace, because it refers to the state.
  void connect(command_log& log, cluster_view& cluster);

  // --- for clients ---
  [[nodiscard]] coro::time_point now() const { return context_.loop.now(); }
  [[nodiscard]] const kv::store& store() const { return state_.store(); }
  [[nodiscard]] watches& watching() { return watches_; }
  [[nodiscard]] std::vector<kv::watched_range> watchers_of(std::string_view key, std::size_t named_max) override {
    return watches_.hub().watching(key, named_max);
  }
  [[nodiscard]] account_service& accounts() override { return accounts_; }
  [[nodiscard]] cluster_view& cluster() const { return *cluster_; }
  /// Flushes the sink when this turn ends: for answers that it makes itself.
  void flush_later(reply_sink& s) { context_.sinks.add(s); }
  /// The client needs no further page of that answer (kv::paging).
  void answer_ended(const reply_to& to) { reads_.answer_ended(to); }
  [[nodiscard]] bool is_witness() const { return state_.is_witness(); }
  /// Whether this member was added to a running cluster and is not ready yet (see readiness). From any thread.
  [[nodiscard]] bool is_joining() const { return joining_.load(); }
  /// Whether puts are refused for want of space, on the disk or in the store.
  [[nodiscard]] bool is_full() const { return !cluster_->has_space() || !quota_.objection_to(1).empty(); }
  /// Why this member's state is corrupt; empty if it is not. A corrupt member serves no request and takes and sends no
  /// snapshot. It votes and keeps the log as before, but hands leadership over.
  [[nodiscard]] const std::string& corrupt() const { return context_.admitted.corrupt(); }

  // --- for the group, in the order of a turn ---
  void admit(write_request r) override;
  void admit(read_request r);
  /// A sink that had no room may have some now.
  void room_returned() { reads_.room_returned(); }
  /// Periodic work, before and after that of the ordering.
  void maintain();
  void maintain_as_leader();
  /// Proposes the ends of leases, and asks for the index of this turn's reads.
  void ask_ordering();
  /// Applies one slice of the committed entries. False if there were none.
  [[nodiscard]] bool apply_some();
  /// Frees history, and serves watches and reads, each for a share of that time.
  void serve(coro::duration budget);
  /// When the next turn is due for watches or leases.
  [[nodiscard]] coro::time_point due() const { return std::min(watches_.due(), leases_.due()); }
  /// Whether a client is in the middle of an answer of several pages.
  [[nodiscard]] bool has_pages_left() const { return reads_.has_pages_left(); }

  // --- for measurements and checks ---
  [[nodiscard]] const applier& state() const { return state_; }
  [[nodiscard]] const store_quota& quota() const override { return quota_; }
  [[nodiscard]] const lease_keeper& lease_times() const { return leases_.keeper(); }

 private:
  class log_link;

  applier& state_to_change() override { return state_; }
  pending_table& pending() override { return pending_; }
  [[nodiscard]] const readiness& ready() const override { return ready_; }
  void answer_question(write_request r) override;
  void reads_confirmed(std::uint64_t number, std::optional<log_index> index) override;
  void retry_reads() override;
  void replace_state(const std::function<void()>& swap) override;
  void stopped_leading() override;
  void state_lost() override { watches_.state_lost(); }

  void keep_leases();
  void state_changed();
  [[nodiscard]] coro::boot_point real_time() const { return coro::boot_now(context_.loop.timers().the_clock()); }

  const turn_context context_;
  const std::size_t slice_cost_;
  const log_index recovered_; ///< known committed at the start
  const std::unique_ptr<log_link> log_;
  cluster_view* cluster_ = nullptr;

  pending_table pending_;
  applier state_;
  readiness ready_;
  watches watches_;
  store_quota quota_;
  account_service accounts_;
  lease_service leases_;
  read_path reads_;
  cluster_settings settings_;
  session_time sessions_;
  history_limits history_;
  std::atomic<bool> joining_;
};

} // namespace quorumd::node
