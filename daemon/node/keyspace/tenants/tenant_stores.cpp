#include "daemon/node/keyspace/tenants/tenant_stores.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace quorumd::node {
namespace {

/// Leaves room for the entries of any log.
constexpr log_index loaded_index_max{std::uint64_t{1} << 60};

/// The first entries of a log never create a keyspace, so a new store may use their indexes.
void raise_level(kv::store& s) {
  (void)s.apply(s.applied().next(), kv::raise_level{kv::link_level});
}

} // namespace

std::unique_ptr<kv::store> new_catalog_store(const kv::options& o) {
  auto s = std::make_unique<kv::store>(o);
  const kv::configure little{.keep_revisions = 1, .history_bytes_max = kv::history_bytes_least, .quota_bytes = 0};
  (void)s->apply(log_index(1), little);
  return s;
}

std::unique_ptr<kv::store> new_tenant_store(const kv::options& o, const client::keyspace_record& r) {
  auto s = std::make_unique<kv::store>(o);
  raise_level(*s);
  if (r.state == client::keyspace_state::ready) set_quota(*s, s->applied().next(), r.settings.quota_bytes);
  return s;
}

store_change change_of(const client::keyspace_record& from, const client::keyspace_record& to) {
  using enum client::keyspace_state;
  if (from.state == loading && to.state == building) return store_change::build;
  return from.state == ready && from.settings.quota_bytes != to.settings.quota_bytes ? store_change::quota
                                                                                     : store_change::none;
}

void set_quota(kv::store& s, log_index index, std::uint64_t quota_bytes) {
  const kv::settings before = s.settings().value_or(kv::settings());
  // A limit that was the most for the old quota is the most for the new one.
  const bool was_most = before.history_bytes_max == before.quota_bytes / 2;
  const std::uint64_t wanted =
      was_most ? std::max(before.history_bytes_max, kv::settings().history_bytes_max) : before.history_bytes_max;
  const kv::configure c{
      .keep_revisions = {}, .history_bytes_max = std::min(wanted, quota_bytes / 2), .quota_bytes = quota_bytes};
  (void)s.apply(index, c, {}, kv::the_member_itself);
}

std::string part_key(std::uint32_t part) {
  return std::to_string(part);
}

bool part_reader::read_on(kv::store& parts) {
  const std::string key = part_key(next_);
  const auto found = parts.range({.key = key});
  if (found && !found->kvs.empty()) {
    if (!(is_whole_ ? builder_ : check_).take(std::as_bytes(std::span(found->kvs.front().value.text())))) return false;
    if (is_whole_) parts.discard_value(key);
    ++next_;
    return true;
  }
  constexpr std::size_t slice_keys = 2048;
  if (is_whole_) return builder_.finish_some(slice_keys);
  const auto outline = check_.finish();
  // Every version must judge the parts alike, and 0.8.0 refuses the state of a standby.
  is_whole_ = outline && outline->store->applied() <= loaded_index_max && !outline->store->standby().is_supported();
  next_ = 0;
  return is_whole_;
}

std::unique_ptr<kv::store> part_reader::finish() {
  if (!is_whole_) return nullptr;
  auto built = builder_.finish();
  QUORUMD_INVARIANT(built.has_value(), "parts that make an outline make a store");
  kv::store& s = *built->store;
  raise_level(s);
  s.become_tenant();
  set_quota(s, s.applied().next(), quota_bytes_);
  return std::move(built->store);
}

} // namespace quorumd::node
