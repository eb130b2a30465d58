#pragma once

#include "daemon/api/client_port.hpp"
#include "daemon/node/node.hpp"
#include "tests/sim/hotstuff/agreement_checker.hpp"
#include "tests/sim/hotstuff/service_record.hpp"
#include "tests/sim/hotstuff/vote_checker.hpp"
#include "tests/sim/sim_disk.hpp"

#include <memory>
#include <string>

namespace quorumd::sim {

/// The parts of a run that all members and clients share.
struct hotstuff_stage {
  hotstuff_stage(std::uint64_t seed, bool print)
      : plan(prng(seed).fork(1))
      , clock(seed, false, coro::duration::zero())
      , network(clock, plan.network)
      , found(clock, print) {}

  const hotstuff_plan plan;
  scheduler clock;
  fabric network;
  findings found;
  vote_checker votes{plan, found};
  agreement_checker states{plan, clock, found};
  service_record record{plan, clock, found};
};

/// One member across its starts: its disk, and a real node with its client port.
class chartered_machine final : coro::fatal_hook, node::observer, wire::peer_observer, api::observer {
 public:
  chartered_machine(hotstuff_stage& s, const member_plan& m);
  ~chartered_machine() override;

  /// The operator's charter for the next starts.
  void supply(const ledger::charter& c) { charter_ = &c; }
  /// The streams to other members use this network from the next start on.
  void connect_by(coro::network& n) { peers_ = &n; }
  void boot();
  /// Cuts the power. The machine is down after some calls of after_step().
  void crash(bool quietly);
  /// Cuts the power before that many further effects on the disk.
  void crash_in(std::uint64_t effects);
  /// Call it after every step of the scheduler.
  void after_step();

  [[nodiscard]] const member_plan& member() const { return member_; }
  [[nodiscard]] bool is_up() const { return life_ && !crashed_; }
  [[nodiscard]] bool is_down() const { return !life_; }
  [[nodiscard]] sim_disk& disk() { return disk_; }
  /// While it is up.
  [[nodiscard]] node::node& the_node() const;
  /// Null unless it is up and has a core.
  [[nodiscard]] const node::core_driver* driver() const;

 private:
  struct life;

  [[nodiscard]] static coro::task<void> live(chartered_machine* m);
  void complain(const std::string& what);
  void complain_about(node_id other, const std::string& why);

  void fatal(coro::fatal_cause, const std::string& reason) override { complain("gave up: " + reason); }
  void entry_applied(const entry& e, const kv::store&) override;
  void snapshot_installed(log_index at) override;
  void member_refused(node_id id, const std::string& why) override { complain_about(id, why); }
  void corrupt(const std::string& why) override { complain("calls itself corrupt: " + why); }
  void ordering_changed(const std::string& what) override { stage_.found.note(member_.name() + ": " + what); }
  void ordering_trouble(const std::string& what) override { ordering_changed(what); }
  void on_bad_frame(node_id id, const std::string&, const std::string& why) override { complain_about(id, why); }
  void on_handshake_refused(node_id id, const std::string&, const std::string& why) override;

  hotstuff_stage& stage_;
  const member_plan& member_;
  const ledger::charter* charter_;
  sim_disk disk_;
  const std::unique_ptr<coro::network> network_;
  coro::network* peers_;
  std::uint64_t starts_ = 0;
  bool crashed_ = false;
  bool loses_power_ = false; ///< the disk has stopped, and the crash follows
  std::unique_ptr<life> life_;
};

} // namespace quorumd::sim
