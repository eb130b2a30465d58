#pragma once

#include "tests/sim/usage/channel.hpp"
#include "tests/sim/workload.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

namespace quorumd::sim {

/// Makes etcd's maintenance and cluster calls at random members and keyspaces, and compares the answers with the run.
class inspector final : public workload {
 public:
  explicit inspector(client_host& h)
      : host_(h)
      , cluster_(h.nodes())
      , plan_(cluster_.the_plan())
      , random_(h.clock().random().fork(3201)) {}

  void start(coro::time_point until) override;
  void finish() override;

 private:
  /// One connection, so its answers come from one process and never go back.
  struct visit {
    channel by;
    node_id member;
    bool is_tenant = false;
    std::string who;
    std::int64_t current = 0;   ///< by the last status
    std::int64_t compacted = 0; ///< by the last hash
  };

  [[nodiscard]] std::uint64_t id_of(node_id machine) const;
  [[nodiscard]] coro::task<void> wander(coro::time_point until);
  [[nodiscard]] coro::task<void> inspect(node_id member);
  // These two return whether the member has answered.
  void check_page(node_id member, const std::string& path);
  [[nodiscard]] coro::task<bool> check_status(visit& v);
  [[nodiscard]] coro::task<bool> check_hash(visit& v, std::int64_t at);
  [[nodiscard]] coro::task<void> check_members(visit& v);
  [[nodiscard]] coro::task<void> check_oldest_events(visit& v);
  /// Lists the clients of a member, and closes one of them.
  [[nodiscard]] coro::task<void> check_clients(visit& v, std::string keyspace);
  [[nodiscard]] coro::task<void> check_usage(visit& v, client::client& by);
  /// Adds a member that never starts, and removes it.
  [[nodiscard]] coro::task<void> add_absent_member();

  client_host& host_;
  cluster& cluster_;
  const plan& plan_;
  prng random_;
  coro::time_point closes_until_;
  /// By the keyspace's cluster id, the compacted revision and the hashed one.
  std::map<std::tuple<std::uint64_t, std::int64_t, std::int64_t>, std::uint32_t> hashes_;
  std::map<std::uint64_t, std::uint64_t> leaders_; ///< in `default`, by term
};

} // namespace quorumd::sim
