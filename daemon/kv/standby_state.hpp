#pragma once

#include "daemon/kv/standby_command.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace quorumd::kv {

/// Records with their own bytes.
class staged_part {
 public:
  explicit staged_part(std::span<const source_record> records);
  staged_part(const staged_part&) = delete;
  staged_part& operator=(const staged_part&) = delete;

  [[nodiscard]] const std::vector<source_record>& records() const { return records_; }

 private:
  std::string bytes_;
  std::vector<source_record> records_;
};

/// The part of a store's state that makes it a standby. A copy shares the staged parts, so snapshots take one.
class standby_state {
 public:
  using parts = std::vector<std::shared_ptr<const staged_part>>;

  standby_state() = default;
  explicit standby_state(standby_head h)
      : head_(std::move(h))
      , is_supported_(true) {}

  /// Whether every member knows standbys; see standby_level. Until then this state is in no snapshot and no hash.
  [[nodiscard]] bool is_supported() const { return is_supported_; }
  [[nodiscard]] bool is_active() const { return head_.phase != standby_phase::none; }
  [[nodiscard]] bool is_copying() const { return head_.phase == standby_phase::copying; }
  [[nodiscard]] const standby_head& head() const { return head_; }
  [[nodiscard]] const parts& staged() const { return staged_; }
  /// The revision of the staged parts; 0: there are none.
  [[nodiscard]] revision staged_at() const { return staged_.empty() ? revision() : staged_[0]->records()[0].mod; }
  /// Their approximate memory. It is equal on all members.
  [[nodiscard]] std::uint64_t staged_bytes() const { return staged_bytes_; }
  /// 0 unless it is supported.
  [[nodiscard]] std::uint64_t hash() const;

  // The rest is only for the store.

  void support() { is_supported_ = true; }
  [[nodiscard]] standby_head& head_to_change() { return head_; }
  /// Whether the records are a further part of the revision that a standby at `current` applies next.
  [[nodiscard]] bool may_stage(std::span<const source_record> records, revision current) const;
  void stage(std::span<const source_record> records);
  void drop_staged();

 private:
  standby_head head_;
  bool is_supported_ = false;
  parts staged_;
  std::uint64_t staged_bytes_ = 0;
  std::uint64_t staged_hash_ = 0;
};

} // namespace quorumd::kv
