#pragma once

#include "tests/model/world.hpp"
#include "tests/support/planted_bug.hpp"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::model {

/// The limits of an exploration.
struct bounds {
  std::size_t nodes = 3;              ///< at most nodes_max
  std::vector<std::uint64_t> voters;  ///< the first members; empty: all nodes
  std::vector<std::uint64_t> target;  ///< the voters that a leader may change to, once; empty: none
  std::uint8_t terms = 2;             ///< no node exceeds this term; at most terms_max
  std::uint8_t timeouts = any_number; ///< by followers, candidates, and leaders without a quorum
  std::uint8_t slow_disks = 1;        ///< how often a disk may become slow, so that its writes end one by one
  std::uint8_t entries = 2;           ///< commands of clients
  std::uint8_t crashes = 1;
  std::optional<std::uint8_t> duplicates; ///< messages that arrive twice; nothing: any number
  std::uint8_t beats = 0;                 ///< heartbeats
  std::uint8_t compactions = 0;           ///< snapshots
  bool pre_votes = false;                 ///< explores pre-votes as messages; otherwise a candidate gets them at once
  bool reduce = true;                     ///< skips orders that lead to the same state
  bool compare = false; ///< checks that nodes with equal states behave equally, by taking each step with both
  std::uint64_t states_max = 10'000'000;
  bug planted = bug::none;
};

struct outcome {
  std::uint64_t states = 0;
  std::uint64_t transitions = 0;
  std::uint64_t together = 0;    ///< states of all nodes together, without the messages between them
  std::uint64_t depth = 0;       ///< distance of the last state
  std::uint64_t node_states = 0; ///< states of single nodes
  std::uint64_t node_steps = 0;  ///< steps of the core
  bool exhausted = false;        ///< all states within the limits were explored; otherwise states_max was reached
  std::string broken;            ///< the violated invariant, or empty
  std::vector<std::string> path; ///< the steps that lead there
};

/// Explores everything that some nodes can do within the limits, breadth first. It uses the real core. Messages are
/// lost, delivered in any order and repeated. Writes become durable one by one, and crashes lose unsynced data. The
/// first violation that it finds needs only a few steps.
///
/// Three reductions keep the number of states small. They omit no state in which an invariant could be violated.
///   - A step without new effects is skipped. If it changes no node and sends only messages that are under way
///     already, then everything that can happen after it could happen before it.
///   - An answer is removed if its receiver has durably left its term, because it can never have an effect.
///   - Steps of different nodes commute: each changes only one node, is possible while its own message is under way,
///     and removes no other node's message. So only one order of two such steps is tried. This is done with sleep
///     sets (Godefroid 1996, chapter 5). After a step, all steps that were tried before it and commute with it sleep
///     until a step follows that does not commute with them. Steps that use the same budget do not commute. If
///     messages arrive only once, a delivery does not commute with a step that sends the same message again. A state
///     that is reached again with fewer sleeping steps is explored again for the steps that are awake now.
///
/// Without changes of the members and without pre-votes, all nodes are equal. Then only node 1 campaigns first.
class explorer {
 public:
  explicit explorer(bounds b);

  /// Runs until everything was explored, an invariant is violated, or states_max is reached. Calls `progress` at
  /// intervals.
  [[nodiscard]] outcome go(const std::function<void(const outcome&)>& progress = {});

  /// The path to the current step, in case that it aborts the process.
  [[nodiscard]] std::vector<std::string> path_to_current();

 private:
  struct visited {
    std::uint32_t parent = 0;
    std::uint32_t by = 0;          ///< code of the action
    std::uint32_t asleep_from = 0; ///< position in asleep_
    std::uint16_t asleep = 0;
    std::uint16_t depth = 0;
  };
  struct digest {
    std::uint64_t high = 0;
    std::uint64_t low = 0;
    friend bool operator==(const digest&, const digest&) = default;
    template <class H>
    friend H AbslHashValue(H h, const digest& d) {
      return H::combine(std::move(h), d.low);
    }
  };
  /// A state that is explored again for these actions.
  struct second_look {
    std::uint32_t state = 0;
    std::string packed;
    std::vector<std::uint32_t> awake;
  };
  using codes = std::vector<std::uint32_t>;

  [[nodiscard]] world first_world();
  void actions_of(const world& w, std::vector<action>& actions);
  void node_actions(const world& w, std::uint8_t n, std::vector<action>& actions);
  void expand(std::uint32_t state, const world& w, const codes* only);
  [[nodiscard]] bool try_action(std::uint32_t state, const world& w, const action& a);
  [[nodiscard]] bool adds_nothing(const world& w, const action& a, const step_table::result& r) const;
  void move(world& next, const action& a, const step_table::result& r) const;
  [[nodiscard]] bool idle(const world& w, std::uint32_t message) const;
  [[nodiscard]] bool commute(const world& w, const action& a, const action& b);
  void arrive(std::uint32_t from, const action& a);
  void add(std::uint32_t from, const action& a);
  void wake(std::uint32_t state);
  [[nodiscard]] codes asleep_at(std::uint32_t state) const;
  [[nodiscard]] std::vector<std::string> path_to(std::uint32_t state, const action& last, bool last_ends);
  [[nodiscard]] outcome result(bool exhausted) const;

  bounds bounds_;
  const planted_bug planted_;
  step_table steps_;
  absl::flat_hash_map<digest, std::uint32_t> ids_; ///< by 128-bit hashes; the chance of a collision is 2^-80
  absl::flat_hash_set<std::uint64_t> together_;
  std::vector<visited> states_;
  codes asleep_;                  ///< the sleeping actions of all states, one after another
  std::deque<std::string> ahead_; ///< packed states that were not expanded yet
  std::deque<second_look> again_;
  std::uint32_t expanded_ = 0; ///< including the current one
  std::uint64_t transitions_ = 0;
  std::uint32_t current_ = 0; ///< the current state and action
  action current_action_;
  std::string broken_;
  std::vector<std::string> path_;

  // --- for one step at a time, kept for their memory
  world next_;
  std::string packed_;
  codes sleeping_; ///< in the state after the step
};

} // namespace quorumd::model
