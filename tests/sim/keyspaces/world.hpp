#pragma once

#include "tests/sim/keyspaces/keyspace_history.hpp"
#include "tests/sim/process.hpp"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

class keyspaces_world;

/// One member across its starts.
class keyspaces_member final : coro::fatal_hook, node::observer, wire::peer_observer, api::observer {
 public:
  keyspaces_member(keyspaces_world& w, node_id id);

  void boot();
  /// The first start of a member that was added.
  void join(node::introduction told);
  /// Destroys the machine for good.
  void retire();
  /// It may now stop by itself.
  void expect_removal() { leaves_ = true; }
  /// Cuts the power. The member is down after some calls of after_step().
  void crash(bool quietly);
  void after_step();

  [[nodiscard]] host_id host() const { return id_.value(); }
  [[nodiscard]] bool is_up() const { return process_ && !crashed_; }
  [[nodiscard]] bool is_down() const { return !process_; }
  [[nodiscard]] bool is_retired() const { return retired_; }
  [[nodiscard]] bool is_witness() const;
  [[nodiscard]] bool leads() const { return is_up() && leads_; }
  [[nodiscard]] node::node& the_node() { return process_->the_node(); }
  /// The groups that run here, by number.
  [[nodiscard]] std::map<group_id, node::group*> groups();

 private:
  void fatal(coro::fatal_cause, const std::string& reason) override;
  void corrupt(const std::string& why) override;
  void group_changed(group_id group, const std::string& what) override;
  void group_trouble(group_id group, const std::string& what) override;
  void on_stream_ended(node_id with, const std::string&, const std::string& reason) override;
  void role_changed(const raft::soft_state& s) override;
  void snapshot_installed(log_index index) override;

  keyspaces_world& world_;
  const node_id id_;
  sim_disk disk_;
  std::uint64_t starts_ = 0;
  std::optional<node::introduction> told_;
  bool retired_ = false;
  bool leaves_ = false;
  bool crashed_ = false;
  bool leads_ = false;
  std::unique_ptr<process> process_;
};

/// A cluster on a virtual clock. It compares the members' hashes all the time, and keeps the first complaint.
class keyspaces_world {
 public:
  keyspaces_world(std::uint64_t seed, const plan& p, bool print);
  ~keyspaces_world();

  /// Runs until the condition holds. False if the time is up, or after a complaint.
  bool until(const std::function<bool()>& condition, coro::duration at_most);
  void wait(coro::duration length) {
    until([] { return false; }, length);
  }
  /// An empty text is no complaint.
  void complain(const std::string& who, const std::string& what);
  [[nodiscard]] const std::string& complaint() const { return complaint_; }
  void note(const std::string& text) const;

  [[nodiscard]] const plan& the_plan() const { return plan_; }
  [[nodiscard]] scheduler& clock() { return clock_; }
  [[nodiscard]] fabric& network() { return fabric_; }
  [[nodiscard]] std::deque<keyspaces_member>& members() { return members_; }
  /// A machine with a number that no member has had.
  [[nodiscard]] keyspaces_member& new_member() { return members_.emplace_back(*this, node_id(members_.size() + 1)); }
  /// The members that are no witness, and not retired.
  [[nodiscard]] std::vector<node_id> with_data() const;
  [[nodiscard]] keyspaces_member& member(node_id id) { return members_[id.value() - 1]; }

  /// Clients tell two keyspaces of one name apart by the cluster id in the hello.
  [[nodiscard]] keyspace_history& history_of(cluster_id seen) { return histories_[seen]; }
  [[nodiscard]] keyspace_history& history_of(kv::keyspace_id id);
  void check_reads();
  /// A value that names its keyspace, and that nobody has written before.
  [[nodiscard]] std::string new_value(const std::string& keyspace);
  /// The keyspace of the value with that std::hash; empty if new_value() did not make it.
  [[nodiscard]] std::string_view owner_of(std::uint64_t value) { return owners_[value]; }

 private:
  void check_state(keyspaces_member& m);

  const bool print_;
  const plan plan_;
  scheduler clock_;
  fabric fabric_;
  std::deque<keyspaces_member> members_;
  std::map<cluster_id, keyspace_history> histories_;
  std::map<std::pair<group_id, log_index>, std::uint64_t> marks_;
  std::map<group_id, std::vector<node_id>> founders_;
  std::uint64_t values_ = 0;
  std::map<std::uint64_t, std::string> owners_;
  std::string complaint_;
};

} // namespace quorumd::sim
