#pragma once

#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/state/apply_queues.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// Keeps each site's prefixes within their limits, whatever the site sends. It knows a site by its role, and not by its
/// checkpoint, which the site controls. Only a leader uses it. Belongs to the group's loop.
///
/// A write may count on its own deletions only while no other write of that prefix is in flight. Otherwise many writes
/// could each claim the space of the same key. A link sends one write at a time.
class site_admission {
 public:
  struct refusal {
    request_errc code = request_errc::none; ///< none: the write may go on
    std::string text{};
  };
  struct circumstances {
    std::uint64_t free_bytes = 0;    ///< see kv::copy_limits
    std::uint64_t pending_bytes = 0; ///< likewise
    bool is_current = false;         ///< the store has the entries of all earlier leaders
  };

  explicit site_admission(const apply_queues& stores)
      : stores_(stores) {}

  /// Decides about a write that may grow. An admitted one counts as in flight.
  [[nodiscard]] refusal admit(const kv::store& s, const write_request& r, const circumstances& now);
  /// The writes that were admitted since the last call are in the log up to that index, or have failed.
  void end_batch(log_index last);
  /// The member no longer leads.
  void clear() { in_flight_.clear(); }

 private:
  /// The writes in flight of one prefix. They count until the last of them is applied.
  struct growth {
    kv::keyspace_id keyspace;
    std::string prefix;
    std::uint64_t bytes = 0;
    log_index last{}; ///< 0: the batch has not ended
  };

  void forget_applied();
  [[nodiscard]] growth* find(kv::keyspace_id keyspace, std::string_view prefix);

  const apply_queues& stores_;
  std::vector<growth> in_flight_;
};

} // namespace quorumd::node
