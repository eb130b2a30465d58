#pragma once

#include "daemon/archive/log_tail.hpp"

#include <chrono>

namespace quorumd::archive {

/// The snapshot from which the pieces lead to a tail, and the one that will replace it. A snapshot is begun, stored and
/// then sealed. It counts only from then on.
class chain_base {
 public:
  /// Both are hashes of public keys: those of the archive's newest snapshot, and those of this archiver.
  chain_base(std::uint64_t stored_recipients, std::uint64_t own_recipients)
      : recipients_(stored_recipients)
      , own_recipients_(own_recipients) {}

  [[nodiscard]] const std::optional<object_name>& sealed() const { return sealed_; }
  [[nodiscard]] bool awaits_seal() const { return unsealed_.has_value(); }
  /// The tail's end when the last stored snapshot began.
  [[nodiscard]] const head& began_at() const { return stored_.at; }
  /// See head::recipients.
  [[nodiscard]] std::uint64_t recipients() const { return recipients_; }
  [[nodiscard]] bool is_due(const log_tail& tail, std::chrono::milliseconds every) const;

  /// The store's listing has this snapshot for the tail, or none.
  void listed(std::optional<object_name> found) { sealed_ = found; }
  void logged(std::uint64_t bytes) { logged_bytes_ += bytes; }
  /// Returns the name of the new snapshot. It replaces an attempt that has failed.
  [[nodiscard]] object_name begin(const log_tail& tail, point_id id, bool is_encrypted);
  void stored(std::uint64_t bytes);
  /// The cluster's time has not passed `latest_ms`.
  [[nodiscard]] object_name seal(std::uint64_t latest_ms) const;
  void seal_stored();

 private:
  /// The tail when a snapshot began.
  struct beginning {
    head at{};
    std::uint64_t setbacks = 0; ///< a replay to a time cannot cross one
    std::uint64_t logged_bytes = 0;
  };

  std::optional<object_name> sealed_;
  std::optional<object_name> unsealed_;
  std::optional<std::pair<object_name, beginning>> attempt_;
  beginning stored_;
  std::uint64_t recipients_;
  const std::uint64_t own_recipients_;
  std::uint64_t snapshot_bytes_ = 0;
  std::uint64_t logged_bytes_ = 0; ///< by this archiver, in all
};

} // namespace quorumd::archive
