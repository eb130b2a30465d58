#pragma once

#include "coro/task_group.hpp"
#include "daemon/api/client_port.hpp"
#include "daemon/node/common/members/process_reports.hpp"
#include "daemon/node/node.hpp"
#include "daemon/replication/link/links.hpp"
#include "daemon/server/routes_file.hpp"
#include "tests/sim/edited_file.hpp"
#include "tests/sim/plan.hpp"
#include "tests/sim/sim_disk.hpp"
#include "tests/sim/sim_network.hpp"
#include "tests/sim/sim_worker.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::sim {

/// One start of one node: the real node with its client port and everything that they need, from recovery to
/// destruction.
class process final : node::process_reports {
 public:
  struct seams {
    scheduler& clock;
    fabric& network;
    sim_disk& disk;
    coro::fatal_hook& fatal;
    node::observer& observer;
    wire::peer_observer& peers;
    api::observer& clients;
  };

  /// Further settings and listeners of a node.
  class extension {
   public:
    virtual ~extension() = default;
    virtual void configure(node::node_options&) {}
    virtual void configure(api::client_port::options&) {}
    virtual void listen(node_id, api::client_port&, coro::network&, coro::loop&) {}
  };

  /// `told`: for a node that joins or has joined, the cluster's information for it. Null for one of the first members.
  /// `file`: the current content of its configuration file, if it was edited.
  process(seams s, const plan& p, node_id id, std::uint64_t start, const node::introduction* told = nullptr,
          const edited_file* file = nullptr);
  process(const process&) = delete;
  process& operator=(const process&) = delete;
  /// The process was never started, or it has ended and was drained.
  ~process() override;

  /// Before open(): it ends as the daemon does if another member knows an earlier directory of this founder.
  void stop_if_started_before() { heeds_earlier_start_ = true; }
  /// Before open(): it uses HotStuff. `peers` carries its streams to other members; null: the usual network.
  void follow_charter(node::charter_options o, coro::network* peers) {
    charter_ = std::move(o);
    peers_ = peers;
  }
  /// Before start(): it is a member of a centre or a site. It sets the networks in the options.
  void have_links(link::options o, link::observer& observer, bool run);
  void run_links(bool yes, bool leads);
  [[nodiscard]] client::links_reply links() const override;
  /// The node exchanges routes with the other members. Call it before open().
  void share_routes(const client::member_routes& own = {}) {
    routes_ = std::make_shared<node::route_table>(own, "", false);
  }
  [[nodiscard]] const node::route_table& routes() const { return *routes_; }
  /// Call it before open().
  void extend(extension& e) { extensions_.push_back(&e); }
  /// Recovers the node. Blocking, as in production.
  [[nodiscard]] storage::result<void> open(node::peer_repair* repair = nullptr);
  /// Starts the node's work.
  void start();
  /// Stops normally.
  void stop(coro::duration grace);
  /// Simulates the loss of the machine: everything ends with a frozen disk and a dead network. Returns whether a job
  /// was interrupted.
  bool abandon();
  [[nodiscard]] bool started() const { return started_; }
  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] bool has_node() const { return node_ != nullptr; }
  /// Runs the remaining handlers of its loops.
  void drain();
  void set_log_worker(worker_options o) { log_worker_.set_options(o); }
  /// Sets the speed of the worker that prepares segments and reads old entries.
  void set_prepare_worker(worker_options o) { prepare_worker_.set_options(o); }

  void set_snapshot_worker(worker_options o) { snapshot_worker_.set_options(o); }
  [[nodiscard]] const sim_worker& snapshot_worker() const { return snapshot_worker_; }

  [[nodiscard]] node::node& the_node() { return *node_; }
  [[nodiscard]] const api::client_port& port() const { return *port_; }
  /// Names resources that clients still hold although none is waiting, or none is left. Empty if there are none.
  [[nodiscard]] std::string why_port_holds() const;
  /// Names memory that the node still uses without any requests. Empty if it is within limits.
  [[nodiscard]] std::string why_node_holds() const;
  [[nodiscard]] std::uint64_t number() const { return start_; }

 private:
  static coro::task<void> live(process* p);
  void serve_clients();

  seams seams_;
  const plan& plan_;
  node_id id_;
  std::uint64_t start_;
  const node::introduction* told_;
  const edited_file* file_;
  wire::local_identity identity_;
  std::unique_ptr<coro::loop> group_loop_;
  std::unique_ptr<coro::loop> network_loop_;
  std::unique_ptr<coro::network> network_;
  sim_entropy entropy_;
  sim_worker log_worker_;
  sim_worker prepare_worker_;
  sim_worker snapshot_worker_;
  std::unique_ptr<node::node> node_;
  std::unique_ptr<node::keyspace_host> faulty_host_; ///< between the port and the node, if a planted bug needs it
  std::unique_ptr<api::client_port> port_;
  std::unique_ptr<coro::event> stop_;
  std::unique_ptr<coro::task_group> tasks_;
  coro::duration grace_{};
  std::optional<node::charter_options> charter_;
  coro::network* peers_ = nullptr;
  link::options link_options_;
  std::unique_ptr<link::links> links_;
  std::shared_ptr<node::route_table> routes_;
  std::optional<daemon::routes_file> routes_file_;
  std::vector<extension*> extensions_;
  bool heeds_earlier_start_ = false;
  bool started_ = false;
  bool ended_ = false;
};

inline constexpr std::uint16_t peer_port = 2380;

/// The members of the simulated cluster, equal on every node.
[[nodiscard]] wire::local_identity identity_of(std::uint64_t nodes, node_id id, host_id first = 1);
[[nodiscard]] std::string name_of(node_id id);
[[nodiscard]] std::string address_of(node_id id);
[[nodiscard]] coro::endpoint client_endpoint_of(node_id id);
/// Stands for the admin socket.
[[nodiscard]] coro::endpoint admin_endpoint_of(node_id id);

} // namespace quorumd::sim
