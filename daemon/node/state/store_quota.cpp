#include "daemon/node/state/store_quota.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <format>
#include <utility>
#include <variant>

namespace quorumd::node {

kv::quota_use quota_use_of(const kv::store& s) {
  return {.quota_bytes = s.settings() ? s.settings()->quota_bytes : 0,
          .stored_bytes = s.stored_bytes(),
          .history_bytes = s.history_bytes(),
          .keys = s.keys()};
}

std::string quota_excess::message(kv::keyspace_id of) const {
  const char* const limit = of ? "the keyspace's quota" : "storage.quota_bytes";
  const char* const raise = of ? "have it raised with 'quorumd keyspace update NAME --quota …'"
                               : "raise it with 'quorumd settings storage.quota_bytes=…'";
  if (use.is_full())
    return std::format("the store holds {} bytes of the {} that {} allows; delete keys, or {}", use.stored_bytes,
                       use.quota_bytes, limit, raise);
  return std::format("the request alone has more than the {} bytes that {} allows; {}", use.quota_bytes, limit, raise);
}

std::optional<quota_excess> quota_objection(const kv::store& s, std::uint64_t request_bytes) {
  const kv::quota_use use = quota_use_of(s).without_history();
  if (use.is_full() || (use.quota_bytes != 0 && request_bytes > use.quota_bytes)) return quota_excess{use};
  return std::nullopt;
}

std::optional<kv::copy_refusal> copy_objection(const kv::store& s, const write_request& r, std::uint64_t free_bytes,
                                               std::uint64_t pending_bytes) {
  if (r.level != kv::link_level) return std::nullopt;
  const auto c = kv::decode_command(r.command.payload());
  return c ? kv::copy_limits(s, free_bytes, pending_bytes).objection_to(c->what) : std::nullopt;
}

bool adds_account(const kv::command& c) {
  const auto* const a = std::get_if<kv::auth_command>(&c);
  return a != nullptr &&
         (std::holds_alternative<kv::add_user>(a->what) || std::holds_alternative<kv::add_role>(a->what) ||
          std::holds_alternative<kv::grant_role>(a->what) || std::holds_alternative<kv::grant_permission>(a->what));
}

bool adds_dispensable_account(const kv::store& s, const write_request& r) {
  constexpr std::uint64_t few_bytes = std::uint64_t{1} << 20;
  if (!r.keyspace && s.accounts().bytes() < few_bytes) return false;
  const auto c = kv::decode_command(r.command.payload());
  return c && adds_account(c->what);
}

bool must_wait_for_quota(const kv::store& s, std::uint64_t growth_bytes) {
  const kv::quota_use use = quota_use_of(s);
  return use.is_full(growth_bytes) && !use.without_history().is_full();
}

kv::quota_use store_quota::use() const {
  const kv::quota_use all = quota_use_of(state_.store());
  return state_.compacts_when_full() ? all.without_history() : all;
}

bool store_quota::is_full() const {
  return use().is_full();
}

/// Two bounds, so that a store at one of them does not cause a stream of messages.
void store_quota::maintain() {
  const std::uint64_t quota = use().quota_bytes;
  const std::uint64_t bound = nearly_used_ ? kv::nearly_used_until(quota) : kv::nearly_used_from(quota);
  const std::uint64_t used = use().stored_bytes;
  const bool is = quota != 0 && used >= bound;
  if (std::exchange(nearly_used_, is) != is) observer_.quota_nearly_used(is, used, quota);
}

} // namespace quorumd::node
