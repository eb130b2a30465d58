#include "tests/sim/checkers/rights_checker.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::sim {
namespace {

std::string_view loser_by(const kv::auth_command& c) {
  if (const auto* d = std::get_if<kv::delete_user>(&c.what)) return d->name;
  if (const auto* d = std::get_if<kv::delete_role>(&c.what)) return d->name;
  if (const auto* p = std::get_if<kv::set_password>(&c.what)) return p->name;
  if (const auto* r = std::get_if<kv::revoke_role>(&c.what)) return r->user;
  if (const auto* r = std::get_if<kv::revoke_permission>(&c.what)) return r->role;
  return {};
}

/// The put, however deep it is in transactions.
template <class Variant>
const kv::put* put_within(const Variant& v) {
  const auto* t = std::get_if<kv::txn>(&v);
  if (t == nullptr) return std::get_if<kv::put>(&v);
  return t->success.empty() ? nullptr : put_within(t->success[0].what);
}

} // namespace

complaint rights_checker::applied(const kv::command& c, std::uint64_t revision) {
  const bool changed = std::exchange(revision_, revision) != revision;
  if (const auto* a = std::get_if<kv::auth_command>(&c))
    if (const auto t = lost_at_.find(loser_by(*a)); t != lost_at_.end()) t->second = std::min(t->second, revision);
  const kv::put* p = put_within(c);
  const auto tenant = p == nullptr ? lost_at_.end() : lost_at_.find(p->value);
  if (tenant == lost_at_.end()) return {};
  const bool may = tenant->second == UINT64_MAX && p->key == tenant->first;
  if (may == changed) return {};
  return tenant->first + (may ? " has the right, but could not write " : " has no right, but wrote ") +
         std::string(p->key);
}

complaint rights_checker::saw(const std::string& tenant, std::string_view key, std::uint64_t revision) const {
  if (key == tenant && revision <= lost_at_.at(tenant)) return {};
  return tenant + " has no right, but saw " + std::string(key) + " at revision " + std::to_string(revision);
}

} // namespace quorumd::sim
