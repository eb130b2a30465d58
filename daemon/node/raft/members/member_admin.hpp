#pragma once

#include "consensus/raft/core.hpp"
#include "coro/clock.hpp"
#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/raft/members/catch_up_rounds.hpp"
#include "daemon/node/raft/members/incarnation_recorder.hpp"

#include "daemon/node/state/applier.hpp"
#include "daemon/protocol/members.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"
#include "wire/request_error.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// Lists and changes the members of a group. It checks a requested change, hands it to the core, and answers when the
/// change is complete. As leader it promotes learners that have caught up. Belongs to the group's loop.
class member_admin {
 public:
  using receiver = member_receiver;
  struct seams {
    const coro::loop& loop;
    const wire::local_identity& self;
    raft::core& core;
    const applier& state;
    const peer_map& peers;
    /// A new member's number, by its name (or its address while it has none) and by the last change of the members. So
    /// a member that is added again gets a new one. 0 if the text can be neither a name nor an address.
    std::function<node_id(std::string_view, log_index)> id_of;
    coro::event& wake; ///< the core has something to say
    incarnation_recorder& incarnations;
    std::function<std::uint64_t(log_index)> bytes_after{}; ///< in the log, after that entry
    const group_board* board = nullptr;                    ///< null: there can be no further groups
    bool is_further = false; ///< this group takes no requests, and follows the members of the first
    std::function<std::size_t()> groups_wanted{}; ///< for the first group: the catalog's number; 0: it has none
    const wire::peer_sender* streams = nullptr;   ///< null: no member is split from this one
  };

  explicit member_admin(seams s)
      : seams_(std::move(s)) {}

  /// The members by the newest entry of the log, committed or not.
  [[nodiscard]] const roster& in_force() const { return in_force_; }
  /// At the start: computes in_force() from the entries of kind `members` that are not applied yet.
  /// `introduced`: see group_options.
  void begin(const std::vector<entry>& logged, roster introduced = {});
  /// The newest members that this node has heard of. A node that joined replays older ones first.
  [[nodiscard]] const roster& newest() const { return in_force_.index < introduced_.index ? introduced_ : in_force_; }
  /// The core has other members.
  void members_changed();

  [[nodiscard]] client::members_reply now() const { return listed(newest()); }
  /// The same for clients, with the changes that further groups have yet to follow.
  [[nodiscard]] client::members_reply shown() const;
  /// Names the members that keep up with all further groups, ascending.
  void set_ready_in_groups(std::vector<node_id> ids) { ready_in_groups_ = std::move(ids); }
  /// The members without a change that may yet be undone.
  [[nodiscard]] client::members_reply applied() const { return listed(seams_.state.members().roster()); }
  /// Answers a node with an empty data directory that wants to join, as a learner.
  [[nodiscard]] member_answer join(const client::join_request& r) const;
  /// Changes the members. The answer comes when the change is complete or refused, or at the deadline.
  void change(const client::member_change& c, coro::time_point deadline, receiver done);
  /// Hands leadership over. The answer comes when another node leads.
  void transfer(const client::leader_transfer& t, coro::time_point deadline, receiver done);

  /// Called a few times a second: answers requests that are complete or late, and promotes learners.
  void maintain(coro::time_point now);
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
  /// The members after a requested change, or why it is refused.
  struct plan {
    std::string refusal;
    wire::request_errc error = wire::request_errc::refused;
    roster next;
  };
  [[nodiscard]] client::members_reply listed(const roster& members) const;
  [[nodiscard]] std::string lag_of(node_id learner) const;
  [[nodiscard]] plan plan_of(const client::member_change& c) const;
  [[nodiscard]] std::string plan_one(const client::member_change& c, const client::member_spec& m, roster& next,
                                     node_id& id) const;
  [[nodiscard]] std::string add(const std::string& name, const std::string& address, bool promote, roster& next) const;
  [[nodiscard]] std::string replace(const client::member_change& c, const client::member_spec& m, node_id& id,
                                    roster& next) const;
  [[nodiscard]] incarnation data_seen_of(node_id id) const;
  [[nodiscard]] std::string unsafe(const roster& next, log_index logged = {}) const;
  void follow_probe(coro::time_point now);
  void propose(roster next, coro::time_point deadline, receiver done);
  [[nodiscard]] std::string too_old(const client::member_change& c, const roster& next) const;
  [[nodiscard]] bool step_under_way() const;
  [[nodiscard]] bool under_way() const;
  [[nodiscard]] bool alive(node_id id) const;
  [[nodiscard]] std::optional<raft::peer_progress> progress_of(node_id id) const;
  [[nodiscard]] member_answer refusal(wire::request_errc error, const std::string& text) const;
  void note_progress(waiter& w, coro::time_point now) const;
  [[nodiscard]] std::optional<member_answer> outcome(const waiter& w, coro::time_point now) const;
  void name_newcomers(roster& next) const;
  [[nodiscard]] std::vector<node_id> caught_up(coro::time_point now);
  void change_by_itself(coro::time_point now);
  [[nodiscard]] std::optional<roster> next_step(const std::vector<node_id>& ready) const;
  [[nodiscard]] bool groups_are_done() const;
  [[nodiscard]] bool has_groups() const { return in_force_.groups.count > 1; }

  const seams seams_;
  roster in_force_;
  roster introduced_;
  std::vector<waiter> waiting_;
  catch_up_rounds rounds_;
  std::optional<probe> probe_;
  std::vector<node_id> ready_in_groups_;
  log_index last_before_; ///< the log's end at the last look at learners
};

} // namespace quorumd::node
