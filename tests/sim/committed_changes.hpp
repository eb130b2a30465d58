#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/key_event.hpp"
#include "daemon/kv/store.hpp"
#include "tests/sim/checkers/change_history.hpp"
#include "tests/sim/checkers/lease_checker.hpp"

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <span>

namespace quorumd::sim {

[[nodiscard]] std::uint64_t payload_hash(std::span<const std::byte> payload);
/// Identifies an encoded command in the checkers, without its caller.
[[nodiscard]] std::uint64_t command_hash(std::span<const std::byte> payload);

/// The changes of keys and leases by the committed log. The first store that applies an entry defines them, and the
/// others are compared with it. The keys of a lease go in one revision, and no other keys do.
class committed_changes {
 public:
  /// A lease expired through the command with that hash. `revision` is the one after it.
  using on_expired = std::function<void(std::uint64_t lease, std::uint64_t revision, std::uint64_t command)>;

  /// `skew`: leases end by the members' calendars, which differ by so much, and an expiry looks like a revocation.
  explicit committed_changes(std::optional<coro::duration> skew)
      : by_calendar_(skew.has_value())
      , leases_(skew ? *skew + std::chrono::milliseconds(1) : coro::duration()) {}

  /// A store has just applied the entry.
  [[nodiscard]] complaint applied(const entry& e, const kv::store& s, coro::time_point now);
  /// Hears of each command once, in the log's order, with the revision after it.
  using on_command = std::function<complaint(const kv::command&, std::uint64_t revision)>;
  void set_on_command(on_command f) { on_command_ = std::move(f); }
  void set_on_expired(on_expired f) { on_expired_ = std::move(f); }
  /// Hears of each revision that changed none of the usual clients' keys, "k" to "l".
  void set_on_foreign(std::function<void(std::uint64_t revision)> f) { on_foreign_ = std::move(f); }

  [[nodiscard]] const acknowledgement_checker& acknowledgements() const { return acknowledgements_; }
  [[nodiscard]] const change_history& history() const { return history_; }
  /// The state's revision after that entry, or after last() if that is earlier.
  [[nodiscard]] std::uint64_t revision_at(log_index index) const;
  /// kv::store::content_hash() after an applied entry.
  [[nodiscard]] std::uint64_t hash_at(log_index index) const { return std::prev(hashes_.upper_bound(index))->second; }
  [[nodiscard]] std::uint64_t keys_at(revision r) const { return keys_.at(r); }
  /// The last entry that any store has applied.
  [[nodiscard]] log_index last() const { return last_; }
  /// The number of entries that recorded the remaining time of leases.
  [[nodiscard]] std::uint64_t checkpoints() const { return checkpoints_; }
  [[nodiscard]] lease_checker& leases() { return leases_; }
  /// A client requests a compaction. Unless the run reaches a limit in the settings, nothing else may compact the
  /// history.
  void compaction_asked(revision r) { compactions_.insert(r); }
  void revocation_asked(std::uint64_t lease) { revocations_.insert(lease); }

 private:
  [[nodiscard]] complaint leases_changed(const entry& e, const kv::store& s, std::span<const seen_change> changes,
                                         coro::time_point now);
  [[nodiscard]] complaint lease_ended(std::uint64_t lease, bool by_time, std::span<const seen_change> changes,
                                      coro::time_point now);

  const bool by_calendar_;
  log_index last_;
  std::uint64_t checkpoints_ = 0;
  acknowledgement_checker acknowledgements_;
  std::set<std::uint64_t> revocations_;
  std::function<void(std::uint64_t)> on_foreign_;
  change_history history_;
  std::map<log_index, std::uint64_t> revisions_; ///< for each entry that created a revision
  std::map<log_index, std::uint64_t> hashes_;
  std::map<revision, std::uint64_t> keys_;
  lease_checker leases_;
  std::set<revision> compactions_;
  revision compacted_;
  on_expired on_expired_;
  on_command on_command_;
};

[[nodiscard]] seen_change change_of(const kv::event& e);

} // namespace quorumd::sim
