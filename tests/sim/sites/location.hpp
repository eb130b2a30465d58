#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/sites/copy_checker.hpp"

#include <deque>
#include <map>
#include <string>
#include <vector>

namespace quorumd::sim {

class location;

/// A prefix with its source and a copy.
struct copied_prefix {
  location& home;
  location& target;
  copy_checker checker;
};

/// Makes a cluster a centre or a site. It runs the members' links, and checks the copies at every revision.
class location final : cluster::listener, link::observer {
 public:
  /// Before the cluster's first start. It writes the keys below `own`.
  location(cluster& c, std::string own, link::options links, std::deque<copied_prefix>& copies);

  /// Where other clusters and clients reach it.
  [[nodiscard]] std::vector<client::client_endpoint> endpoints() const;
  void run_links(bool yes);
  void move_calendar(std::chrono::milliseconds by);
  [[nodiscard]] bool has_calendar_fallen() const { return calendar_fell_ || nodes.the_plan().charter; }
  /// Whether the simulator may still keep the links of a former leader running.
  [[nodiscard]] bool has_lingering_links() const { return clock_.now() < lingers_until_; }
  /// Checks the ages that every member reports now.
  void check_ages();
  /// The links that the leader calls good.
  [[nodiscard]] std::size_t good_links() const;

  cluster& nodes;
  const std::string prefix;
  revision latest; ///< that any member has applied

 private:
  void starting(node_id id, process& p) override;
  void role_changed(node_id id, raft::role now) override;
  void applied(node_id id, const kv::store& store) override;
  void mode_changed(const std::string& copied, client::link_mode now, const std::string& why) override;
  void check_ages(node_id id);
  void check_size(const std::string& copied, const kv::store& store);
  void update_links(node_id id);

  const link::options links_;
  std::deque<copied_prefix>& copies_;
  scheduler& clock_ = nodes.clock();
  prng random_ = clock_.random().fork(1600 + nodes.the_plan().first_host);
  std::map<node_id, bool> leads_;
  struct copy_size {
    std::uint64_t bytes = 0;
    bool grew_beyond_limit = false;
  };
  std::map<std::string, copy_size> sizes_;
  std::chrono::milliseconds calendar_{};
  bool calendar_fell_ = false;
  coro::time_point lingers_until_;
  bool runs_links_ = true;
};

} // namespace quorumd::sim
