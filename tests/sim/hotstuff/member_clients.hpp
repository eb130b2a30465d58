#pragma once

#include "daemon/client/client.hpp"
#include "tests/sim/hotstuff/chartered_machine.hpp"

#include <memory>
#include <string>

namespace quorumd::sim {

/// The clients of one correct member. One puts, reads and runs transactions, and another one holds leases.
class member_clients {
 public:
  member_clients(hotstuff_stage& s, const member_plan& m, prng p);
  ~member_clients();

  /// Ends the load. Then tries a write and a read until both have succeeded.
  void finish() { finishes_ = true; }
  [[nodiscard]] bool is_served() const { return is_served_; }
  [[nodiscard]] const member_plan& member() const { return member_; }

 private:
  [[nodiscard]] coro::task<void> work();
  [[nodiscard]] coro::task<void> hold_leases();
  [[nodiscard]] coro::task<bool> put(std::string key, lease_id lease = {}, kv::session_call call = {});
  [[nodiscard]] coro::task<void> put_in_session();
  [[nodiscard]] coro::task<void> transact();
  [[nodiscard]] coro::task<bool> read();
  [[nodiscard]] coro::task<void> ask_status();
  [[nodiscard]] coro::task<bool> write(operation* o, kv::session_call call = {});
  [[nodiscard]] coro::task<client::call_result> send(client::client_body body, kv::session_call call = {});
  [[nodiscard]] coro::task<void> end();
  [[nodiscard]] std::string draw_key();
  [[nodiscard]] action put_for(const operation& o, std::string key);

  hotstuff_stage& stage_;
  const member_plan& member_;
  const host_id host_;
  prng random_;
  sim_entropy entropy_;
  bool finishes_ = false;
  bool is_served_ = false;
  kv::session_call session_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::unique_ptr<client::client> client_;
  std::unique_ptr<coro::task_group> tasks_;
};

} // namespace quorumd::sim
