#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/control/members/catch_up_rounds.hpp"
#include "daemon/node/control/members/member_refusals.hpp"
#include "daemon/node/raft/members/incarnation_recorder.hpp"

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/raft/members/member_tracker.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/protocol/members.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"
#include "wire/request_error.hpp"

#include <optional>
#include <string>
#include <vector>

namespace quorumd::node {

/// Changes the members of the cluster. It checks a requested change, hands it to the core, and answers when the
/// change is complete. As leader it promotes learners that have caught up. Belongs to the first group's loop.
class member_admin {
 public:
  using receiver = member_receiver;
  member_admin(const turn_context& turn, const wire::local_identity& identity, const member_numbering& id_of,
               raft::core& core, const peer_map& peers, wire::peer_sender& transport, storage::wal& wal,
               group_board& board, const applier& state, member_tracker& members, incarnation_recorder& incarnations)
      : turn_(turn)
      , identity_(identity)
      , id_of_(id_of)
      , core_(core)
      , peers_(peers)
      , transport_(transport)
      , wal_(wal)
      , board_(board)
      , state_(state)
      , members_(members)
      , in_force_(members.in_force())
      , incarnations_(incarnations) {}

  /// Other members may be in force.
  void members_changed();
  /// Marks the changes that wait for their probe, or for further groups.
  void describe(client::members_reply& all) const;
  /// Names the members that keep up with all further groups, ascending.
  void set_ready_in_groups(std::vector<node_id> ids) { ready_in_groups_ = std::move(ids); }
  /// Answers a node with an empty data directory that wants to join, as a learner.
  [[nodiscard]] member_answer join(const client::join_request& r) const;
  /// Changes the members. The answer comes when the change is complete or refused, or at the deadline.
  void change(const client::member_change& c, coro::time_point deadline, receiver done);
  /// Hands leadership over. The answer comes when another node leads.
  void transfer(const client::leader_transfer& t, coro::time_point deadline, receiver done);

  /// Called a few times a second: answers requests that are complete or late, and promotes learners.
  /// `groups_wanted`: the catalog's number; 0: it has none.
  void maintain(coro::time_point now, std::size_t groups_wanted);
  /// Whether a request waits for its answer.
  [[nodiscard]] bool asked() const { return !waiting_.empty() || probe_.has_value(); }
  /// The voters after the change that waits for its probe; null if none waits.
  [[nodiscard]] const std::vector<node_id>* probed_voters() const { return probe_ ? &probe_->voters : nullptr; }
  /// Answers every request: the node stops.
  void end();

 private:
  struct waiter {
    receiver done;
    coro::time_point deadline;
    log_index index;                           ///< the change's first entry; 0: a transfer of the leadership
    quorumd::term term;                        ///< the term of that entry
    node_id to;                                ///< the next leader, of a transfer
    bool made = false;                         ///< that entry is committed; the log may drop it before the last step
    std::optional<coro::time_point> left_at{}; ///< since then, this node's log says that it is no member
  };
  /// A voter may answer although its disk hangs. So a change of the voters waits until a majority of the future ones
  /// has logged a new entry.
  struct probe {
    client::member_change change;
    std::vector<node_id> voters;
    receiver done;
    coro::time_point deadline;
    coro::time_point refused_at; ///< early enough that the client hears the reason
    quorumd::term term;
    log_index index;
  };
  [[nodiscard]] client::members_reply now() const { return members_.listed(members_.newest()); }
  [[nodiscard]] std::string lag_of(node_id learner) const;
  [[nodiscard]] std::optional<change_refusal> plan(const client::member_change& c, roster& next) const;
  [[nodiscard]] std::optional<change_refusal> plan_one(const client::member_change& c, const client::member_spec& m,
                                                       roster& next, node_id& id) const;
  [[nodiscard]] std::optional<change_refusal> add(const std::string& name, const std::string& address, bool promote,
                                                  roster& next) const;
  [[nodiscard]] std::optional<change_refusal> replace(const client::member_change& c, const client::member_spec& m,
                                                      node_id& id, roster& next) const;
  [[nodiscard]] incarnation data_seen_of(node_id id) const;
  [[nodiscard]] std::optional<change_refusal> unsafe(const roster& next, log_index logged = {}) const;
  void follow_probe(coro::time_point now);
  void propose(roster next, coro::time_point deadline, receiver done);
  [[nodiscard]] bool under_way() const;
  [[nodiscard]] bool alive(node_id id) const;
  [[nodiscard]] bool is_client_address(const std::string& address) const;
  [[nodiscard]] member_answer refusal(wire::request_errc error, const std::string& text,
                                      client::error_detail detail = {}) const;
  void note_progress(waiter& w, coro::time_point now) const;
  [[nodiscard]] std::optional<member_answer> outcome(const waiter& w, coro::time_point now) const;
  void name_newcomers(roster& next) const;
  [[nodiscard]] std::vector<node_id> caught_up(coro::time_point now);
  [[nodiscard]] std::optional<roster> next_step(const std::vector<node_id>& ready, std::size_t groups_wanted) const;
  [[nodiscard]] bool groups_are_done() const;
  [[nodiscard]] bool has_groups() const { return in_force_.groups.count > 1; }

  const turn_context& turn_;
  const wire::local_identity& identity_;
  const member_numbering& id_of_;
  raft::core& core_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  storage::wal& wal_;
  group_board& board_;
  const applier& state_;
  member_tracker& members_;
  const roster& in_force_;
  incarnation_recorder& incarnations_;
  std::vector<waiter> waiting_;
  catch_up_rounds rounds_;
  std::optional<probe> probe_;
  std::vector<node_id> ready_in_groups_;
};

} // namespace quorumd::node
