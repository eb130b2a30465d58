#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/keyspaces/keyspace_records.hpp"

namespace quorumd::sim {

/// The name of a run's keyspace; 0 is `default`.
[[nodiscard]] std::string keyspace_name(std::uint64_t number);
/// Draws one of the keyspaces 1 to `count`. The first two are drawn often, so that most others are idle.
[[nodiscard]] std::uint64_t draw_keyspace(prng& p, std::uint64_t count);

/// A client that visits keyspaces, one request at a time, and checks their answers.
class keyspace_user {
 public:
  keyspace_user(keyspace_records& r, client_host& h, prng p)
      : records_(r)
      , host_(h)
      , random_(p) {}

  /// Sends random requests to random keyspaces and members.
  [[nodiscard]] coro::task<void> wander(std::uint64_t keyspaces, coro::duration think_most, coro::time_point until);
  /// Fills the keyspace with many keys, and deletes them with one command, again and again.
  [[nodiscard]] coro::task<void> flood(std::string keyspace, coro::time_point until);
  /// Writes and reads at each member. Each request must be answered within the bound.
  [[nodiscard]] coro::task<void> probe(std::string keyspace, coro::duration bound, coro::time_point until);

 private:
  [[nodiscard]] coro::task<client::call_result> send(client::client_body body);
  [[nodiscard]] coro::task<void> step();
  [[nodiscard]] coro::task<void> write(bool compares);
  [[nodiscard]] coro::task<void> read(bool stale);
  [[nodiscard]] coro::task<void> watch();
  [[nodiscard]] coro::task<void> lease();
  [[nodiscard]] coro::task<void> fill_and_delete(std::uint64_t hundreds);
  void enter(std::string keyspace, node_id member);
  void check(const kv::key_value_view& v);
  void complain(const std::string& what) { host_.complain(keyspace_ + " at " + client_->node_name(), what); }
  [[nodiscard]] keyspace_history& history() { return records_.history_of(client_->server().cluster); }
  [[nodiscard]] coro::time_point now() const { return host_.clock().now(); }

  keyspace_records& records_;
  client_host& host_;
  prng random_;
  std::optional<coro::duration> bound_;

  // The current visit.
  std::string keyspace_;
  node_id member_;
  client::client* client_ = nullptr;
  coro::time_point began_;        ///< the last request
  std::uint64_t connections_ = 0; ///< the three below hold only for one connection
  revision own_write_;
  kv::change_place watched_;
  std::map<std::string, revision> versions_; ///< the registers' versions, by the last read
};

} // namespace quorumd::sim
