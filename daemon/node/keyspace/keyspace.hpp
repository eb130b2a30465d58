#pragma once

#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/keyspace/accounts/account_service.hpp"
#include "daemon/node/keyspace/keyspace_options.hpp"
#include "daemon/node/keyspace/leases/lease_service.hpp"
#include "daemon/node/keyspace/reads/read_path.hpp"
#include "daemon/node/keyspace/upkeep/history_limits.hpp"
#include "daemon/node/keyspace/upkeep/session_time.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/store_quota.hpp"
#include "daemon/node/state/watches.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <string>

namespace quorumd::node {

class keyspace_host;

/// Counts the use of a keyspace since this member's start.
class keyspace_activity {
 public:
  void count_request() { ++requests_; }
  void count_write() { ++writes_; }
  [[nodiscard]] std::uint64_t requests() const { return requests_; }
  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  /// Requests and writes lately. Each counts half after every ten seconds, from the first call that sees it.
  std::uint64_t recent(coro::time_point now);

 private:
  std::uint64_t requests_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t counted_ = 0; ///< the part of both that recent_ has
  std::uint64_t recent_ = 0;
  std::int64_t period_ = 0; ///< when it was counted
};

/// A store with its watches, leases, users, quota, history limits and sessions. It gets committed commands
/// and answers requests. Belongs to the group's loop.
class keyspace final : public request_queue, private request_entry {
 public:
  /// They all outlive the keyspace.
  struct dependencies {
    kv::keyspace_id id;
    applier& state;
    readiness& ready;
    command_log& log;
    cluster_view& cluster;
    keyspace_host& host;
    const pending_table& pending; ///< the group's
    password_hasher* passwords;   ///< null: requests with passwords are refused
  };

  /// Its place in keyspace_scheduler.
  struct schedule {
    bool active = false;
    bool applying = false;
    bool woken = false; ///< since it last asked the ordering
    bool used = false;  ///< since its last periodic work
    coro::time_point maintained{};
    coro::time_point alarm = coro::time_point::max();
  };

  keyspace(const keyspace_options& o, const turn_context& c, const dependencies& d);
  ~keyspace() override { reads_.detach(); }

  [[nodiscard]] kv::keyspace_id id() const { return id_; }
  [[nodiscard]] node_id member() const { return context_.ready.self(); }
  [[nodiscard]] schedule& turns() { return schedule_; }

  // --- for clients ---
  void assert_here() const { context_.loop.assert_here(); }
  [[nodiscard]] coro::time_point now() const { return context_.loop.now(); }
  [[nodiscard]] const kv::store& store() const { return state_.store(); }
  [[nodiscard]] watches& watching() { return watches_; }
  [[nodiscard]] std::vector<kv::watched_range> watchers_of(std::string_view key, std::size_t named_max) {
    return watches_.hub().watching(key, named_max);
  }
  [[nodiscard]] account_service& accounts() { return accounts_; }
  [[nodiscard]] const account_service& accounts() const { return accounts_; }
  [[nodiscard]] cluster_view& cluster() const { return cluster_; }
  /// See cluster_view.
  void copy_snapshot(const client::snapshot_request& r, snapshot_format f, snapshot_receiver done) const {
    cluster_.copy_snapshot(r, f, id_, std::move(done));
  }
  /// The cluster's Unix time.
  [[nodiscard]] calendar_bounds calendar() const {
    return cluster_.calendar(context_.loop.timers().the_clock().calendar_ms());
  }
  /// An archiver's request says how far it has come, or why it fails.
  void note_archiver(const client::log_request& r);
  /// The whole member's.
  [[nodiscard]] health::board& conditions() const { return conditions_; }
  /// Flushes the sink when this turn ends: for answers that it makes itself.
  void flush_later(reply_sink& s) { context_.sinks.add(s); }
  void keep_history(const answer_id& a, revision oldest) { reads_.keep_history(a, oldest); }
  /// The client needs no further page of that answer (kv::paging).
  void answer_ended(const answer_id& a) { reads_.answer_ended(a); }
  [[nodiscard]] bool is_witness() const { return state_.is_witness(); }
  /// Whether this member was added to a running cluster and is not ready yet (see readiness). From any thread.
  [[nodiscard]] bool is_joining() const { return joining_.load(); }
  /// Whether puts are refused for want of space, on the disk or in the store.
  [[nodiscard]] bool is_full() const { return !cluster_.has_space() || quota_.is_full(); }
  /// Why this member's state is corrupt; empty if it is not. A corrupt member serves no request and takes and sends no
  /// snapshot. It votes and keeps the log as before, but hands leadership over.
  [[nodiscard]] const std::string& corrupt() const { return context_.admitted.corrupt(); }

  // --- for the group, in the order of a turn ---
  void admit(write_request r) override;
  void admit(read_request r) override;
  /// A sink that had no room may have some now.
  void room_returned() { reads_.room_returned(); }
  /// Periodic work. `every`: the time between two calls.
  void maintain(coro::duration every);
  /// Proposes the ends of leases. True: this turn's reads wait for the index that the caller asks for under `round`.
  [[nodiscard]] bool ask_ordering(std::uint64_t round);
  /// Applies one slice of the committed entries. False if there were none.
  [[nodiscard]] bool apply_some();
  /// Serves the reads that waited for entries of other keyspaces, and looks whether the keyspace has become ready.
  void follow_log();
  /// Frees history, and serves watches and reads, each for a share of that time.
  void serve(coro::duration budget);
  /// When the next turn is due for watches, leases or sessions.
  [[nodiscard]] coro::time_point due() const { return std::min({watches_.due(), leases_.due(), sessions_.due()}); }
  /// Whether a client is in the middle of an answer of several pages.
  [[nodiscard]] bool has_pages_left() const { return reads_.has_pages_left(); }

  /// Whether the next turn has something to do here, also if nothing comes.
  [[nodiscard]] bool has_work() const {
    return unfinished_ || !state_.drained() || !state_.idle() || size() != 0 || leases_.keeper().has_work() ||
           owes_compaction();
  }
  /// Whether something ends by the clock, so that maintain() must run now and then.
  [[nodiscard]] bool needs_upkeep() const;

  // --- for the ordering: see state_machine ---
  [[nodiscard]] applier& state_to_change() { return state_; }
  [[nodiscard]] const readiness& ready() const { return context_.ready; }
  void answer_question(write_request r);
  void revocation_proposed(lease_id lease, log_index index) { leases_.revocation_proposed(lease, index); }
  void reads_confirmed(std::uint64_t number, std::optional<log_index> index);
  void retry_reads();
  void replace_state(const std::function<void()>& swap);
  void stopped_leading();
  void state_lost() { watches_.state_lost(); }

  /// The keyspace was deleted: refuses all further requests, and ends the watches.
  void close();

  // --- its requests that wait for a password, a read or a lease ---
  [[nodiscard]] std::size_t size() const override { return accounts_.size() + reads_.size() + leases_.size(); }
  [[nodiscard]] std::size_t finishing() const override { return reads_.size() + leases_.size(); }
  void expire(coro::time_point now) override;
  void refuse(request_errc why, std::string_view detail) override;
  void end() override;

  // --- for measurements and checks ---
  [[nodiscard]] const applier& state() const { return state_; }
  [[nodiscard]] const store_quota& quota() const { return quota_; }
  [[nodiscard]] keyspace_activity& activity() { return activity_; }
  [[nodiscard]] const lease_keeper& lease_times() const { return leases_.keeper(); }

 private:
  void later(std::function<void()> f) override;
  void state_moved();
  void keep_leases();
  void compact_history();
  [[nodiscard]] bool owes_compaction() const;
  void state_changed();
  [[nodiscard]] coro::boot_point real_time() const { return coro::boot_now(context_.loop.timers().the_clock()); }

  const keyspace_context context_;
  const kv::keyspace_id id_;
  const std::size_t slice_cost_;
  cluster_view& cluster_;
  keyspace_host& host_;
  health::board& conditions_;

  const pending_table& pending_;
  coro::time_point applying_since_; ///< the turn in which the current command began
  applier& state_;
  const memory_budget& memory_;
  watches watches_;
  store_quota quota_;
  account_service accounts_;
  lease_service leases_;
  read_path reads_;
  session_time sessions_;
  history_limits history_;
  std::atomic<bool> joining_;
  log_index followed_; ///< the reads know that the state has come so far
  schedule schedule_;
  keyspace_activity activity_;
  bool unfinished_ = false; ///< serve() left history or watchers for the next turn
  bool closed_ = false;
};

} // namespace quorumd::node
