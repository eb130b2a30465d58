#include "daemon/kv/token_table.hpp"

namespace quorumd::kv {

const token_table::token* token_table::find(std::string_view digest) const {
  const auto at = all_.find(digest);
  return at == all_.end() ? nullptr : &at->second;
}

std::size_t token_table::count_of(log_index user) const {
  const auto at = by_user_.find(user);
  return at == by_user_.end() ? 0 : at->second.size();
}

std::vector<std::string_view> token_table::of_user(log_index user) const {
  const auto at = by_user_.find(user);
  if (at == by_user_.end()) return {};
  return {at->second.begin(), at->second.end()};
}

std::vector<std::string_view> token_table::idle_at(std::uint64_t now_ms) const {
  std::vector<std::string_view> idle;
  for (const auto& [digest, t] : all_)
    if (now_ms - t.used_ms > t.idle_ms_max) idle.emplace_back(digest);
  return idle;
}

bool token_table::add(std::string_view digest, const token& t) {
  const auto [at, is_new] = all_.emplace(digest, t);
  if (!is_new) return false;
  by_use_.emplace(t.used_ms, t.made, at->first);
  by_user_[t.user].emplace(at->first);
  return true;
}

void token_table::use(std::string_view digest, std::uint64_t now_ms) {
  auto& [own, t] = *all_.find(digest);
  by_use_.erase({t.used_ms, t.made, digest});
  t.used_ms = now_ms;
  by_use_.emplace(t.used_ms, t.made, own);
}

void token_table::erase(std::string_view digest) {
  const auto at = all_.find(digest);
  const token& t = at->second;
  by_use_.erase({t.used_ms, t.made, digest});
  const auto owner = by_user_.find(t.user);
  owner->second.erase(digest);
  if (owner->second.empty()) by_user_.erase(owner);
  all_.erase(at);
}

} // namespace quorumd::kv
