#pragma once

#include "daemon/kv/key_ranges.hpp"
#include "daemon/kv/store.hpp"

#include <map>
#include <string>

namespace quorumd::sim {

/// A source and its standby have one history: at each revision, all their stores are equal in every field of every key.
/// Two stores that both take writes break that too.
class one_history {
 public:
  /// Returns a complaint, or nothing. It is cheap while that member's store stays at its revision.
  [[nodiscard]] std::string look(node_id member, const kv::store& s) {
    const revision at = s.standby().is_copying() || s.is_outline() ? revision() : s.current();
    if (std::exchange(seen_[member], at) == at || !at) return {};
    const sight own{member, hash_of_keys(s)};
    const sight& first = first_.try_emplace(at, own).first->second;
    if (first.hash == own.hash) return {};
    return "n" + std::to_string(member.value()) + " and n" + std::to_string(first.member.value()) +
           " have different keys at revision " + std::to_string(at.value());
  }

 private:
  struct sight {
    node_id member;
    std::size_t hash = 0;
  };

  [[nodiscard]] static std::size_t hash_of_keys(const kv::store& s) {
    std::string all;
    const auto found = s.range({.key = kv::no_end, .range_end = kv::no_end});
    for (const kv::key_value_view& v : found->kvs) {
      all.append(v.key).append("=").append(v.value.text());
      for (const std::uint64_t n : {v.create_revision.value(), v.mod_revision.value(), v.version, v.lease.value()})
        all.append(" ").append(std::to_string(n));
    }
    return std::hash<std::string>()(all);
  }

  std::map<node_id, revision> seen_;
  std::map<revision, sight> first_;
};

} // namespace quorumd::sim
