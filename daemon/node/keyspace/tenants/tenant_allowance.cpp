#include "daemon/node/keyspace/tenants/tenant_allowance.hpp"

#include "daemon/node/state/store_quota.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <variant>

namespace quorumd::node {
namespace {

constexpr auto in_flight_least = std::chrono::seconds(5);
constexpr const char* or_raise_quota = ", or have the quota raised with 'quorumd keyspace update NAME --quota SIZE'";

} // namespace

void tenant_allowance::in_flight::add(std::uint64_t more, coro::time_point now, coro::time_point deadline) {
  amount += more;
  until = std::max({until, deadline, now + in_flight_least});
}

std::string tenant_allowance::excess::message() const {
  if (sessions_max)
    return std::format("the keyspace's quota allows {} sessions; wait until one ends{}", *sessions_max, or_raise_quota);
  return std::format("users, roles and permissions take a quarter of the keyspace's quota; delete some{}",
                     or_raise_quota);
}

std::optional<tenant_allowance::excess> tenant_allowance::admit(const kv::store& s, const kv::command& c,
                                                                std::size_t bytes, coro::time_point now,
                                                                coro::time_point deadline) {
  const std::uint64_t quota = s.settings() ? s.settings()->quota_bytes : 0;
  if (quota == 0) return std::nullopt;
  expire(now);
  // At the store's own limit, a new session replaces an idle one.
  if (const std::uint64_t most = quota / quota_per_session;
      most < kv::sessions_max && std::holds_alternative<kv::open_session>(c)) {
    if (s.sessions().size() + sessions_.amount >= most) return excess{most};
    sessions_.add(1, now, deadline);
  } else if (adds_account(c)) {
    if (s.accounts().bytes() + accounts_.amount >= quota / 4) return excess{std::nullopt};
    accounts_.add(kv::account_overhead + bytes, now, deadline);
  }
  return std::nullopt;
}

void tenant_allowance::expire(coro::time_point now) {
  for (in_flight* f : {&sessions_, &accounts_})
    if (f->until <= now) f->amount = 0;
}

void tenant_allowance::applied(const kv::command& c, std::size_t bytes) {
  if (std::holds_alternative<kv::open_session>(c) && sessions_.amount != 0) --sessions_.amount;
  if (adds_account(c)) accounts_.amount -= std::min<std::uint64_t>(accounts_.amount, kv::account_overhead + bytes);
}

} // namespace quorumd::node
