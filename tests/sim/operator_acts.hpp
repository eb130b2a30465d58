#pragma once

#include "tests/sim/backups.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

/// The phase after a run's final checks: an operator does one drastic thing to a cluster, through the product's
/// code. It must outlive the host.
class operator_acts final : private cluster::listener, private process::extension {
 public:
  operator_acts(client_host& h, keyspace_records& r)
      : host_(h)
      , backups_(h, r, h.nodes().counts()) {}
  void run();
  /// False if the cluster has refused the act.
  [[nodiscard]] bool had_effect() const { return had_effect_; }

 private:
  void restore();
  void recover();
  void empty_directories();
  void damage_snapshots();
  void restart_damaged(node_id member);
  void delete_keyspace();
  void remove_leader();
  void rebuild();
  // Once this listens, nodes start with the name and id of the cluster in `members_`.
  void starting(node_id, process& p) override { p.extend(*this); }
  using process::extension::configure;
  void configure(node::node_options& o) override;

  void grow(node_id leader, node_id newcomer);
  void disturb();
  void start_empty(node_id id);

  [[nodiscard]] bool back_up(node_id from);
  [[nodiscard]] coro::task<void> save(node_id from);
  /// Waits for the answer. After a failure, `error_` says why.
  bool ask(node_id at, const std::string& keyspace, const client::client_body& request);
  [[nodiscard]] coro::task<void> call(node_id at, std::string keyspace, client::client_body request);
  /// Asks until it succeeds. Without `at`, it asks random members.
  void insist(const std::string& keyspace, const client::client_body& request, node_id at = {});
  [[nodiscard]] bool take_down(const std::vector<node_id>& ids);
  void expect_state(node_id at, std::uint64_t as_of);
  using tenant_keys = std::map<std::string, std::vector<std::pair<std::string, seen_version>>>;
  /// Once the node has caught up in each keyspace besides `default`.
  [[nodiscard]] tenant_keys tenants_at(node_id id);
  void expect_tenants(node_id at, const tenant_keys& before);
  void complain(const std::string& what) { host_.complain("after " + std::string(name_of(plan_.act)), what); }

  client_host& host_;
  cluster& cluster_ = host_.nodes();
  const plan& plan_ = cluster_.the_plan();
  const change_history& history_ = cluster_.changes().history();
  const coro::duration wait_most_ =
      20 * plan_.election_timeout() + 40 * plan_.log_worker.most + std::chrono::seconds(10);
  prng random_ = host_.clock().random().fork(3005);
  sim_entropy entropy_{random_.fork(1)};
  backups backups_;
  wire::request_errc code_ = wire::request_errc::none;
  bool had_effect_ = true;
  std::string error_;
  client::members_reply members_;        ///< the last list
  std::vector<client::status_row> rows_; ///< the last status
};

} // namespace quorumd::sim
