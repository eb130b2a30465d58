#pragma once

#include "consensus/types/chunk.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/cluster.hpp"

#include <cstdint>

namespace quorumd::sim {

/// Clients that use the same lease id again and again, as locks and worker registrations do. They get a lease for an
/// hour, revoke it soon, and request it again. No node may keep anything of an earlier lease.
class lease_cycles final : private node::reply_sink {
 public:
  lease_cycles(scheduler& s, cluster& c, counters& n);

  void start();
  void stop() { stopped_ = true; }
  void node_gone(node_id id);

 private:
  void later();
  void ask();
  void ended(bool done, bool unknown);

  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const node::reply_to& to, node::request_errc why, std::string_view) override;
  void flush() override {}

  scheduler& clock_;
  cluster& cluster_;
  counters& counters_;
  prng random_;
  chunk_arena arena_;
  std::uint64_t lease_; ///< above all other ids; changed after a command with an unknown outcome
  bool stands_ = false;
  node_id asked_; ///< 0: none
  std::uint32_t generation_ = 0;
  bool again_ = false;
  bool stopped_ = false;
};

} // namespace quorumd::sim
