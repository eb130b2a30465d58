#pragma once

#include "tests/sim/checkers/cluster_checkers.hpp"
#include "tests/sim/process.hpp"

#include <memory>
#include <optional>
#include <string>

namespace quorumd::sim {

class cluster;

/// One node of a cluster across its starts: its disk, its current process, and the faults that it suffers.
class machine final : public coro::fatal_hook, public wire::peer_observer, public api::observer {
 public:
  enum class phase : std::uint8_t { down, up, crashing, ending };

  machine(cluster& c, node_id i, prng p);

  void fatal(coro::fatal_cause cause, const std::string& reason) override;
  void on_bad_frame(node_id from, const std::string&, const std::string& why) override;
  void on_handshake_refused(node_id who, const std::string&, const std::string& why) override;
  void bad_client(const std::string& remote, const std::string& why) override;

  /// Complains with "n1 " and the text. A Byzantine member may do anything.
  void blame(const std::string& text) const;
  void note(const std::string& text) const;
  /// Reports "n1 " and the text as an event of this moment, or as a condition that lasts from now on.
  void tell(told::topic t, const std::string& text) const;
  void begins(told::topic t, const std::string& text) const;
  void ends(told::topic t) const;
  [[nodiscard]] process_name name() const { return {id, starts}; }
  /// Whether its log has been idle for a second, in which nothing delayed the process or its disk.
  [[nodiscard]] bool has_idled() const;
  [[nodiscard]] bool runs() const { return now == phase::up && proc->has_node(); }

  cluster& owner;
  const node_id id;
  sim_disk disk;
  std::unique_ptr<process> proc;
  std::uint64_t starts = 0;
  phase now = phase::down;
  bool crashed = false;          ///< and was not stopped
  bool outside = false;          ///< its disk is empty, and it does not start before it joins a cluster
  bool impostor = false;         ///< its disk was wiped, and it starts as if nothing had happened
  bool promoted_by_hand = false; ///< then it may lag
  bool is_estranged = false;     ///< it may found another history, so the protocol's checker ignores it
  bool is_damaged = false;       ///< bits were flipped on its disk
  bool has_dropped_log = false;  ///< for a snapshot that may not have arrived, and no start has got past that yet
  bool has_damaged_end = false;  ///< its log has lost its end, and no start has got past that yet
  bool must_be_sealed = false;   ///< its last process stopped normally, or had been idle for a second
  std::optional<node::introduction> told;   ///< when it joined
  std::optional<edited_file> file;          ///< once it was edited
  const ledger::charter* charter = nullptr; ///< once its operator has supplied a later one
  coro::duration back_after{};
  coro::time_point left_at; ///< when it crashed or began to stop
  coro::time_point paused_until;
  coro::time_point clock_stands_until;
  coro::time_point disturbed_at;
  coro::time_point late_until; ///< after a sleep, answers may be late until then
  coro::time_point disk_slow_until;
  coro::time_point disk_full_until;
  std::uint64_t full_until = 0; ///< number of the disturbance that a timer ends
  std::uint64_t slow_until = 0;
  std::uint64_t pauses = 0;
  log_index recovered; ///< commit index in its log when the current process started
  hard_state durable;  ///< the newest term and vote known to be durable, across starts

 private:
  prng random_;
};

/// For HotStuff. Null unless the node is up and has a core.
[[nodiscard]] const node::core_driver* driver_of(const machine& m);

} // namespace quorumd::sim
