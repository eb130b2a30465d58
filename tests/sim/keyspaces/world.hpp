#pragma once

#include "tests/sim/keyspaces/keyspace_history.hpp"
#include "tests/sim/process.hpp"

#include <deque>
#include <functional>
#include <map>
#include <string>

namespace quorumd::sim {

class keyspaces_world;

/// One member across its starts.
class keyspaces_member final : coro::fatal_hook, node::observer, wire::peer_observer, api::observer {
 public:
  keyspaces_member(keyspaces_world& w, node_id id);

  void boot();
  /// Cuts the power. The member is down after some calls of after_step().
  void crash(bool quietly);
  void after_step();

  [[nodiscard]] host_id host() const { return id_.value(); }
  [[nodiscard]] bool is_up() const { return process_ && !crashed_; }
  [[nodiscard]] bool is_down() const { return !process_; }
  [[nodiscard]] bool leads() const { return is_up() && leads_; }
  [[nodiscard]] node::node& the_node() { return process_->the_node(); }

 private:
  void fatal(coro::fatal_cause, const std::string& reason) override;
  void corrupt(const std::string& why) override;
  void role_changed(const raft::soft_state& s) override;
  void snapshot_installed(log_index index) override;

  keyspaces_world& world_;
  const node_id id_;
  sim_disk disk_;
  std::uint64_t starts_ = 0;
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
  /// The number of members that are no witness. They come first.
  [[nodiscard]] std::uint64_t with_data() const { return plan_.nodes - (plan_.first_witness ? 1 : 0); }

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
  std::map<log_index, std::uint64_t> marks_;
  std::uint64_t values_ = 0;
  std::map<std::uint64_t, std::string> owners_;
  std::string complaint_;
};

} // namespace quorumd::sim
