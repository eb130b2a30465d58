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

  /// Whether a write and a read that began after that time have succeeded.
  [[nodiscard]] bool is_served(coro::time_point since) const { return written_ > since && read_ > since; }
  [[nodiscard]] const member_plan& member() const { return member_; }

 private:
  [[nodiscard]] coro::task<void> work();
  [[nodiscard]] coro::task<void> hold_leases();
  [[nodiscard]] coro::task<void> put(std::string key, lease_id lease = {}, kv::session_call call = {});
  [[nodiscard]] coro::task<void> put_in_session();
  [[nodiscard]] coro::task<void> transact();
  [[nodiscard]] coro::task<void> read();
  [[nodiscard]] coro::task<void> ask_status();
  [[nodiscard]] coro::task<void> write(operation* o, kv::session_call call = {});
  [[nodiscard]] coro::task<client::call_result> send(client::client_body body, kv::session_call call = {});
  [[nodiscard]] coro::task<void> end();
  [[nodiscard]] std::string draw_key();
  [[nodiscard]] action put_for(const operation& o, std::string key);

  hotstuff_stage& stage_;
  const member_plan& member_;
  const host_id host_;
  prng random_;
  sim_entropy entropy_;
  coro::time_point written_; ///< when the last successful write began
  coro::time_point read_;
  kv::session_call session_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::unique_ptr<client::client> client_;
  std::unique_ptr<coro::task_group> tasks_;
};

} // namespace quorumd::sim
