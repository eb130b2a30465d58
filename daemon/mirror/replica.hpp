#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/mirror/jump.hpp"
#include "daemon/mirror/key_span.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::mirror {

/// The copy in the target, and its mark. Each write is a transaction that succeeds only if the mark is as this object
/// last saw it. Otherwise it throws start_over. So a write takes effect once, even if it is repeated or two mirrors
/// run.
class replica {
 public:
  /// `source` goes into the marks.
  replica(const side& s, std::uint64_t source)
      : keys_(s)
      , source_(source)
      , mark_key_(std::string(marks_prefix) + s.prefix) {}

  [[nodiscard]] key_span& keys() { return keys_; }
  /// Reads the mark, and forgets staged changes. Returns whether somebody else has changed it.
  bool load();
  [[nodiscard]] const std::optional<mirror::mark>& mark() const { return mark_; }
  /// The target's revision of the mark.
  [[nodiscard]] std::int64_t marked_at() const { return marked_at_; }

  /// Whether one transaction can take that much. The target's limits are learned from its refusals.
  [[nodiscard]] bool fits(std::size_t changes, std::size_t bytes) const;
  /// Whether a deletion of this range of names would spare all marks.
  [[nodiscard]] bool may_erase(const std::string& first, const std::string& last) const;
  /// Adds a change to the next transaction. If that is full, it is flushed first.
  void stage(std::string name, change c);
  /// Writes the staged changes, and marks the copy as being between two states.
  void flush();
  /// Writes the staged changes, after which the copy is as this mark says.
  void commit(mirror::mark next);

 private:
  void take_mark(const pb::RangeResponse& r);
  [[nodiscard]] pb::TxnRequest transaction(const mirror::mark& next) const;
  void fill(pb::RequestOp& op, const std::string& name, const change& c) const;
  void learn_limits(const grpc_status& s);

  key_span keys_;
  const std::uint64_t source_;
  const std::string mark_key_;
  std::optional<mirror::mark> mark_;
  std::int64_t marked_at_ = 0;
  jump staged_;
  /// Changes go into up to this many nested transactions of this many each. That fits etcd's default of 128 operations.
  std::size_t width_ = 63;
  std::size_t bytes_max_ = kv::widest_limits.bytes;
};

} // namespace quorumd::mirror
