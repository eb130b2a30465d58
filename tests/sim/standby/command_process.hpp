#pragma once

#include "daemon/replication/standby/standby.hpp"
#include "tests/sim/fiber.hpp"
#include "tests/sim/sim_network.hpp"

#include <functional>
#include <memory>
#include <string>

namespace quorumd::sim {

/// One run of `quorumd standby`, on a host of its own. Its blocking code runs unchanged on a fiber.
class command_process final : mirror::blocking_thread {
 public:
  /// A mirror::failure ends it, as it ends the real command.
  using program = std::function<void(command_process&)>;

  command_process(scheduler& s, fabric& f, host_id h, const std::string& name, program p);
  command_process(const command_process&) = delete;
  command_process& operator=(const command_process&) = delete;
  /// It must have ended.
  ~command_process() override;

  // For the program.
  [[nodiscard]] standby::native_side native(const client::client_options& o, coro::duration timeout);
  [[nodiscard]] mirror::side grpc(const client::client_options& o, coro::duration timeout);

  [[nodiscard]] host_id host() const { return host_; }
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] bool is_killed() const { return is_killed_; }
  /// Its host is gone at once. A stack cannot be dropped, so the program ends only at its next sleep.
  void kill(bool quietly);
  void pause(coro::duration length);

 private:
  struct killed {};

  void finish(coro::loop& l, coro::task<void> t) override;
  void sleep(coro::duration length) override;
  coro::entropy& entropy() override { return entropy_; }
  void run(const program& p);
  void tell(const std::string& note);

  scheduler& clock_;
  fabric& fabric_;
  const host_id host_;
  const std::string name_;
  sim_entropy entropy_;
  const std::unique_ptr<coro::loop> loop_;
  const std::unique_ptr<coro::network> network_;
  fiber fiber_;
  bool is_killed_ = false;
  bool has_ended_ = false;
};

} // namespace quorumd::sim
