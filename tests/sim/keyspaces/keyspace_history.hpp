#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"

#include <map>
#include <string>
#include <vector>

namespace quorumd::sim {

/// The keys with this prefix are registers: clients put them, and never delete them.
inline constexpr std::string_view register_prefix = "r";

/// The answers that clients got from one keyspace. Revisions order them, so the check of linearizability needs no
/// search. Functions that return a text return a complaint, or nothing.
class keyspace_history {
 public:
  /// A linearizable request that began at that time was answered now. A write must have a new revision.
  [[nodiscard]] std::string answered(coro::time_point began, coro::time_point now, revision at, bool wrote);
  /// An answer or an event shows this version of a register.
  [[nodiscard]] std::string shown(std::string_view key, revision written, std::string_view value);
  /// At revision `at`, the register had the version `written`; 0: none.
  void read(std::string_view key, revision written, revision at) { reads_.push_back({std::string(key), written, at}); }
  /// A backup that began at that time holds this store.
  [[nodiscard]] std::string copied(coro::time_point began, const kv::store& s);
  /// Looks for a read that missed a write.
  [[nodiscard]] std::string check_reads() const;

  /// A client has learned that the lease lasts until `until`.
  void lease_promised(lease_id id, coro::time_point now, coro::time_point until) { leases_[id] = {now, until}; }
  /// A request between these times found no such lease.
  [[nodiscard]] std::string lease_missing(lease_id id, coro::time_point began, coro::time_point now);

  bool doomed = false;                                ///< the operator has asked for the keyspace's deletion
  coro::time_point deleted = coro::time_point::max(); ///< when the operator learned of the deletion

 private:
  struct reading {
    std::string key;
    revision written;
    revision at;
  };
  struct promise {
    coro::time_point from;
    coro::time_point until;
  };

  std::map<coro::time_point, revision> highest_; ///< the highest revision in any answer so far
  std::map<revision, std::pair<std::string, std::string>> writes_;
  std::map<std::string, revision> values_;
  std::vector<reading> reads_;
  std::map<lease_id, promise> leases_;
};

} // namespace quorumd::sim
