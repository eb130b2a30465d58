#pragma once

#include "daemon/link/links.hpp"
#include "tests/sim/process.hpp"

#include <memory>
#include <string>

namespace quorumd::sim {

/// One member of a centre or a site across its starts: its disk, its node, and its links.
class machine final : coro::fatal_hook, node::observer, wire::peer_observer, api::observer, link::observer {
 public:
  class listener {
   public:
    virtual void applied(machine& m) = 0;
    virtual void mode_changed(machine& m, const std::string& prefix, client::link_mode now, const std::string& why) = 0;
    virtual void complain(std::string what) = 0;

   protected:
    ~listener() = default;
  };

  /// The machine sets the networks in `links`.
  machine(scheduler& s, fabric& f, const plan& p, wire::local_identity self, link::options links, listener& l);

  void boot();
  /// Cuts the power. The machine is down after some calls of after_step().
  void crash(bool quietly);
  /// Call it after every step of the scheduler.
  void after_step();

  [[nodiscard]] host_id host() const { return self_.id.value(); }
  [[nodiscard]] bool is_up() const { return process_ && !crashed_; }
  [[nodiscard]] bool is_down() const { return !process_; }
  [[nodiscard]] bool leads() const { return is_up() && leads_; }
  [[nodiscard]] sim_disk& disk() { return disk_; }
  // While it is up.
  [[nodiscard]] const kv::store& store() const { return process_->the_node().the_keyspace().store(); }
  [[nodiscard]] client::links_reply report() const;

 private:
  void fatal(coro::fatal_cause, const std::string& reason) override;
  void role_changed(const raft::soft_state& s) override;
  void entry_applied(const entry&, const kv::store&) override;
  void mode_changed(const std::string& prefix, client::link_mode now, const std::string& why) override;
  [[nodiscard]] coro::task<void> end_links();

  scheduler& clock_;
  fabric& fabric_;
  const plan& plan_;
  const wire::local_identity self_;
  link::options options_;
  listener& listener_;
  sim_disk disk_;
  sim_entropy entropy_;
  std::uint64_t starts_ = 0;
  bool crashed_ = false;
  bool leads_ = false;

  std::unique_ptr<process> process_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::unique_ptr<link::links> links_;
  std::unique_ptr<coro::task_group> ending_;
};

} // namespace quorumd::sim
