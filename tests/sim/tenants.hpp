#pragma once

#include "coro/task_group.hpp"
#include "daemon/client/client.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/checkers/rights_checker.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/strangers.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::sim {

/// Turns authentication on, and gives the cluster root's token. An administrator gives one tenant after the other a
/// key, and takes the right away again. Meanwhile the tenant writes, reads and watches through the client port, also
/// where it has no right. Strangers ask all the time.
class tenants final : private node::reply_sink {
 public:
  tenants(scheduler& s, cluster& c, counters& n);
  /// Shut the cluster down first.
  ~tenants() override;

  /// No further tenant moves in.
  void stop() {
    stopped_ = true;
    strangers_.stop();
  }
  /// Whether at least one tenant has come and gone, and none is left.
  [[nodiscard]] bool idle() const { return idle_ && strangers_.idle(); }

 private:
  struct tenant {
    std::string name;
    std::unique_ptr<client::client> line{};
    bool gone = false;
  };
  coro::task<void> administer();
  coro::task<void> move_in(tenant* t);
  coro::task<void> take_right(const tenant* t);
  coro::task<void> order(kv::command c);
  coro::task<void> use_keys(const tenant* t);
  coro::task<void> watch(const tenant* t);
  coro::task<void> pause(coro::duration most);
  coro::task<void> end();

  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const node::reply_to&, node::request_errc, std::string_view) override {}
  void flush() override {}

  scheduler& clock_;
  cluster& cluster_;
  counters& counters_;
  prng random_;
  sim_entropy entropy_;
  rights_checker checker_;
  strangers strangers_;
  chunk_arena arena_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::vector<std::unique_ptr<tenant>> all_;
  std::unique_ptr<coro::task_group> tasks_;
  std::unique_ptr<coro::task_group> ending_;
  kv::session_call order_{}; ///< the administrator's current command. Its session makes it take effect once
  bool answered_ = false;
  log_index logged_in_at_;
  bool stopped_ = false;
  bool idle_ = false;
};

} // namespace quorumd::sim
