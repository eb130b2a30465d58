#pragma once

#include "daemon/node/control/group_lookup.hpp"
#include "daemon/node/control/group_observer.hpp"
#include "daemon/node/control/group_options.hpp"
#include "daemon/node/control/group_sender.hpp"
#include "daemon/node/control/peer_streams.hpp"
#include "daemon/node/hotstuff/hotstuff_recovery.hpp"
#include "daemon/node/raft/raft_supervisor.hpp"
#include "daemon/node/state/recovery/node_recovery.hpp"

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Builds, starts and ends the groups of a node, and finds a keyspace in any of them. The first group holds the control
/// plane's log, so it starts before the others and ends after them.
class group_set final : public keyspace_directory, public group_lookup {
 public:
  group_set(const group_options& o, coro::duration election_timeout, const environment& outside, peer_streams& streams,
            storage::wal& wal, const storage::data_directory& directory)
      : options_(o)
      , election_timeout_(election_timeout)
      , outside_(outside)
      , streams_(streams)
      , wal_(wal)
      , directory_(directory) {}

  // --- one of these, before the loops run anything of the node ---
  void open(group::origin state, const raft::initial_state& core, std::map<group_id, recovered_replica> further);
  void open(group::origin state, const charter_options& charter, hotstuff_start start);

  // --- on the first group's loop ---
  /// Starts the groups that the board's roster names. Once they have started, it has no effect.
  void start_further();
  /// These do for all groups what `group` does for one. No group starts after drain().
  [[nodiscard]] coro::task<bool> catch_up(coro::duration at_most);
  [[nodiscard]] coro::task<void> drain(coro::duration at_most);
  [[nodiscard]] coro::task<void> end();

  // --- from any loop ---
  [[nodiscard]] group& first() const { return *slots_[1].replica; }
  /// The groups that have started, or are about to.
  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] group* running(group_id id) const override;
  /// The running groups of that loop.
  [[nodiscard]] std::vector<group*> groups_on(const coro::loop& l) const;
  [[nodiscard]] const group_board& board() const { return board_; }

  [[nodiscard]] std::optional<listing> find(std::string_view name) const override;
  [[nodiscard]] std::optional<std::string> keyspace_of_certificate(std::string_view name) const override;
  [[nodiscard]] std::optional<std::string> claim_on(std::string_view name) const override {
    return first().tenants().claim_on(name);
  }
  [[nodiscard]] bool has_claims() const override { return first().tenants().has_claims(); }
  [[nodiscard]] bool may_miss_claims() const override { return board_.first_lags(); }
  [[nodiscard]] bool is_complete() const override;
  [[nodiscard]] std::uint64_t changes() const override;

 private:
  /// Belongs to the group's loop, except for `running`.
  struct slot {
    std::optional<group_sender> sender;
    std::optional<group_observer> reporter; ///< nothing: the node's observer hears all events
    std::unique_ptr<group> replica;
    std::unique_ptr<raft_supervisor> supervisor;
    std::atomic<group*> running{nullptr};
  };
  using step = std::function<coro::task<void>(group&)>;

  [[nodiscard]] coro::loop& loop_of(std::size_t number) const {
    const std::size_t at = (number - 1) % (outside_.further_loops.size() + 1);
    return at == 0 ? outside_.group_loop : *outside_.further_loops[at - 1];
  }
  [[nodiscard]] replica_resources resources_of(group_id id, wire::peer_sender& transport) const;
  void build(group_id id, const group_options& o, group::origin state, const group::ordering_maker& make);
  void build_raft(const group_options& o, group::origin state, const raft::initial_state& core);
  void connect_first();
  void start(group_id id, const roster& of_first, recovered_replica from);
  /// Runs the step for all further groups at once, each on its loop.
  coro::task<void> with_further(step s);
  coro::task<void> visit(std::size_t number, const step* s);
  coro::task<void> run_step(std::size_t number, const step* s);

  const group_options& options_;
  const coro::duration election_timeout_;
  const environment& outside_;
  peer_streams& streams_;
  storage::wal& wal_;
  const storage::data_directory& directory_;
  std::atomic<std::size_t> count_{1};
  group_board board_;
  std::map<group_id, recovered_replica> recovered_; ///< until start_further()
  std::array<slot, wire::groups_max + 1> slots_;    ///< by number
  bool closed_ = false;
};

} // namespace quorumd::node
