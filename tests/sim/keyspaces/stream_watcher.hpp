#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/etcd/line.hpp"
#include "tests/sim/keyspaces/keyspace_records.hpp"

namespace quorumd::sim {

/// Watches all keys of a keyspace over gRPC. All watchers use the first member, so they share its cache of events.
class stream_watcher final : etcd::line::user {
 public:
  stream_watcher(keyspace_records& r, client_host& h, std::string keyspace)
      : records_(r)
      , host_(h)
      , keyspace_(std::move(keyspace)) {}

  /// Begins a new stream every second.
  [[nodiscard]] coro::task<void> watch(coro::time_point until);

 private:
  void answered(std::uint64_t call, std::string_view message) override;
  void ended(std::uint64_t, const etcd::ending&) override {}
  void broke() override {}
  void nonsense(const std::string& why) override { host_.complain("a stream of " + keyspace_, why); }

  keyspace_records& records_;
  client_host& host_;
  const std::string keyspace_;
  std::uint64_t last_ = 0; ///< the revision of the stream's last event
};

} // namespace quorumd::sim
