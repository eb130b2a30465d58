#include "tests/sim/keyspaces/keyspace_history.hpp"

#include <iterator>

namespace quorumd::sim {

std::string keyspace_history::answered(coro::time_point began, coro::time_point now, revision at, bool wrote) {
  if (began > deleted) return "it answers after its deletion";
  if (const auto later = highest_.lower_bound(began); later != highest_.begin()) {
    const revision known = std::prev(later)->second;
    if (wrote ? at <= known : at < known)
      return "an answer has revision " + std::to_string(at.value()) + ", but an earlier one had " +
             std::to_string(known.value());
  }
  if (highest_.empty() || highest_.rbegin()->second < at) highest_[now] = at;
  return {};
}

std::string keyspace_history::shown(std::string_view key, revision written, std::string_view value) {
  const std::pair<std::string, std::string> write(key, value);
  if (writes_.try_emplace(written, write).first->second != write)
    return "two writes have revision " + std::to_string(written.value());
  if (values_.try_emplace(write.second, written).first->second != written) return write.second + " was written twice";
  return {};
}

std::string keyspace_history::copied(coro::time_point began, const kv::store& s) {
  if (const auto later = highest_.lower_bound(began);
      later != highest_.begin() && s.current() < std::prev(later)->second)
    return "it lacks the acknowledged revision " + std::to_string(std::prev(later)->second.value());
  const std::string end = kv::prefix_end(register_prefix);
  const auto registers = s.range({.key = register_prefix, .range_end = end});
  for (const kv::key_value_view& v : registers->kvs) {
    if (std::string wrong = shown(v.key, v.mod_revision, v.value); !wrong.empty()) return wrong;
    read(v.key, v.mod_revision, s.current());
  }
  return {};
}

std::string keyspace_history::check_reads() const {
  for (const reading& r : reads_)
    for (auto w = writes_.upper_bound(r.written); w != writes_.end() && w->first <= r.at; ++w)
      if (w->second.first == r.key)
        return "a read at revision " + std::to_string(r.at.value()) + " missed " + w->second.second;
  return {};
}

std::string keyspace_history::lease_missing(lease_id id, coro::time_point began, coro::time_point now) {
  const promise& p = leases_[id];
  if (began <= p.from || now >= p.until) return {};
  return "lease " + std::to_string(id.value()) + " ended " +
         std::to_string((p.until - now) / std::chrono::milliseconds(1)) + " ms early";
}

} // namespace quorumd::sim
