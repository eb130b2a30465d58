#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/keyspaces/keyspace_records.hpp"

namespace quorumd::sim {

/// Creates, loads, updates and deletes keyspaces, and checks that the catalog keeps what it has acknowledged.
class keyspace_operator {
 public:
  keyspace_operator(keyspace_records& r, client_host& h, prng p, std::uint64_t keyspaces)
      : records_(r)
      , host_(h)
      , random_(p)
      , keyspaces_(keyspaces) {}

  /// Ends when all keyspaces are ready.
  [[nodiscard]] coro::task<void> create_all();
  [[nodiscard]] coro::task<void> work(coro::time_point until);

 private:
  using rows = std::optional<std::vector<client::keyspace_row>>;

  /// Asks a random member. Nothing: the request failed, or its outcome is unknown.
  [[nodiscard]] coro::task<rows> ask(client::keyspace_request r);
  /// Updates known_. False: there was no answer.
  [[nodiscard]] coro::task<bool> list();
  [[nodiscard]] coro::task<void> create(std::string name, bool loads);
  [[nodiscard]] coro::task<void> load(client::keyspace_row row);
  [[nodiscard]] coro::task<void> change(client::keyspace_row row);
  void learn(const client::keyspace_row& row);
  void forget(const std::string& name);

  keyspace_records& records_;
  client_host& host_;
  prng random_;
  const std::uint64_t keyspaces_;
  std::map<std::string, client::keyspace_row> known_;
};

} // namespace quorumd::sim
