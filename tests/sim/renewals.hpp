#pragma once

#include "consensus/types/chunk.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/cluster.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// Clients that renew leases of a run's clients. Each renews its lease several times, at its own interval and at any
/// node, and then lets it expire. When leadership changes and the old leader does not know it yet, most clients ask the
/// old leader for their last renewal.
class renewals final : private node::reply_sink {
 public:
  renewals(scheduler& s, cluster& c, counters& n);

  void granted(std::uint64_t lease, coro::duration ttl, node_id only_at);
  /// Renews nothing any more.
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const;
  /// The node is gone, so it does not answer pending requests.
  void node_gone(node_id id);
  /// That node has just become leader.
  void leads(node_id id);

 private:
  struct renewal {
    std::uint64_t lease = 0;
    node_id only_at; ///< 0: any member renews it
    coro::duration every{};
    std::uint64_t left = 0;       ///< remaining renewals
    std::uint64_t plans = 0;      ///< only the newest plan counts
    std::uint32_t generation = 0; ///< number of the current request
    bool waits = false;
    node_id asked;
    coro::time_point asked_at;
    coro::time_point deadline;
    term led{};               ///< by the node when it was asked; 0 if it did not lead
    bool was_deposed = false; ///< a later term had a committed entry by then
  };

  void later(renewal& r, coro::duration pause, node_id of = {});
  void ask(std::size_t which, node_id of);
  void wait_no_longer(std::size_t which, std::uint32_t generation);
  void failed(renewal& r);
  [[nodiscard]] term term_led_by(node_id id) const;
  void check_leader(const renewal& r);
  [[nodiscard]] renewal* waiting(const node::reply_to& to);

  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void failed(const node::reply_to& to, node::request_errc why, std::string_view detail) override;
  void flush() override {}

  scheduler& clock_;
  cluster& cluster_;
  counters& counters_;
  prng random_;
  chunk_arena arena_;
  std::vector<renewal> all_;
  node_id leader_;
  bool stopped_ = false;
};

} // namespace quorumd::sim
