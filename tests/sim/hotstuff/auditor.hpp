#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/workload.hpp"

#include <cstdint>
#include <string>

namespace quorumd::sim {

/// Puts and reads a counter with receipts during the faults, and verifies each by the first charter's hash.
class auditor final : public workload {
 public:
  explicit auditor(client_host& h)
      : host_(h) {}

  void start(coro::time_point until) override;
  void finish() override;

 private:
  [[nodiscard]] coro::task<void> work(coro::time_point until, bool until_first);
  /// The counter's value if the receipt proves a read, and otherwise 0. Complains about an invalid one.
  std::uint64_t check(const kv::command& asked, const std::string& nonce, const client::receipt_reply& given);

  client_host& host_;
  const hotstuff_plan& plan_ = *host_.nodes().the_plan().charter;
  prng random_ = host_.clock().random().fork(3005);
  std::uint64_t requests_ = 0;
  std::uint64_t proved_ = 0;        ///< the counter is at least this
  std::uint64_t last_revision_ = 0; ///< in the last receipt
  bool has_last_ = false;
};

} // namespace quorumd::sim
