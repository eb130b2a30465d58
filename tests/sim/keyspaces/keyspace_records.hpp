#pragma once

#include "daemon/kv/version.hpp"
#include "tests/sim/keyspaces/keyspace_history.hpp"
#include "tests/sim/process.hpp"

#include <array>
#include <map>
#include <string>

namespace quorumd::sim {

/// The clients' knowledge of all keyspaces besides `default`.
class keyspace_records {
 public:
  /// Clients tell two keyspaces of one name apart by the cluster id in the hello.
  [[nodiscard]] keyspace_history& history_of(cluster_id seen) { return histories_[seen]; }
  [[nodiscard]] keyspace_history& history_of(kv::keyspace_id id) {
    const cluster_id own = identity_of(0, node_id(1)).cluster;
    return history_of(cluster_id(kv::hash_of(std::array{own.value(), id.value()}) | 1));
  }
  /// Names a read that missed a write.
  [[nodiscard]] std::string check_reads() const {
    for (const auto& [id, history] : histories_)
      if (std::string wrong = history.check_reads(); !wrong.empty()) return wrong;
    return {};
  }
  /// A value that names its keyspace, and that nobody has written before.
  [[nodiscard]] std::string new_value(const std::string& keyspace) {
    std::string value = keyspace + "#" + std::to_string(++values_);
    owners_[std::hash<std::string_view>()(value)] = keyspace;
    return value;
  }
  /// The keyspace of the value with that std::hash; empty if new_value() did not make it.
  [[nodiscard]] std::string_view owner_of(std::uint64_t value) { return owners_[value]; }

 private:
  std::map<cluster_id, keyspace_history> histories_;
  std::uint64_t values_ = 0;
  std::map<std::uint64_t, std::string> owners_;
};

} // namespace quorumd::sim
