#pragma once

#include "daemon/kv/standby_command.hpp"
#include "daemon/replication/delta.hpp"

#include "kv.pb.h"

#include <cstddef>
#include <vector>

namespace quorumd::standby {

/// The size of one step. A step is applied in one turn, so a small one delays other keyspaces little.
inline constexpr replication::delta_limits step_limits{.changes_max = kv::step_records_max,
                                                       .bytes_max = std::size_t{512} * 1024};

/// The views refer to the message.
[[nodiscard]] kv::source_record record_of(const mvccpb::KeyValue& pair);

/// Splits the records into runs that each fit into a step.
[[nodiscard]] std::vector<std::vector<kv::source_record>> in_steps(const std::vector<kv::source_record>& records);

/// The events of consecutive revisions, in their order. Unlike a delta, it merges nothing.
class source_changes {
 public:
  void add(mvccpb::Event& e);
  void add(source_changes later);

  [[nodiscard]] std::size_t size() const { return events_.size(); }
  /// The size of the keys and values.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  /// The views refer to this object.
  [[nodiscard]] std::vector<kv::source_record> records() const;

 private:
  std::vector<mvccpb::KeyValue> events_; ///< a deletion has the version 0
  std::size_t bytes_ = 0;
};

} // namespace quorumd::standby
