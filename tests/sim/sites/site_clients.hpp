#pragma once

#include "tests/sim/sites/world.hpp"

#include <memory>
#include <string>

namespace quorumd::sim {

/// The clients near one cluster. They change its own keys, try to change its copies, and compact its history. The
/// cluster must serve them unless its own members are disturbed.
class site_clients {
 public:
  site_clients(sites_world& w, location& l, prng p, bool compacts);
  ~site_clients();

  /// Changes nothing more.
  void rest() { rests_ = true; }
  /// Replaces the copy's mark, as an operator does.
  void reset(const std::string& prefix);
  [[nodiscard]] bool is_idle() const { return tasks_->alive() == 0; }

 private:
  [[nodiscard]] coro::task<void> work();
  [[nodiscard]] coro::task<void> change_own(std::uint64_t changes);
  [[nodiscard]] coro::task<void> attack_copy();
  [[nodiscard]] coro::task<void> write_blank_mark(std::string prefix);
  [[nodiscard]] coro::task<client::call_result> send(kv::command c);
  [[nodiscard]] coro::task<void> end();

  sites_world& world_;
  location& at_;
  prng random_;
  const bool compacts_;
  const std::uint64_t keys_;
  const coro::duration think_most_;
  bool rests_ = false;
  sim_entropy entropy_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::unique_ptr<client::client> client_;
  std::unique_ptr<coro::task_group> tasks_;
};

} // namespace quorumd::sim
