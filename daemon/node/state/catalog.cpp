#include "daemon/node/state/catalog.hpp"

#include "consensus/types/crc32c.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <variant>

namespace quorumd::node {
namespace {

constexpr std::string_view name_keys = "name/";
constexpr std::string_view certificate_names = "certificate/";
constexpr std::string_view groups_key = "groups";

std::string key_of(std::string_view prefix, std::string_view name) {
  return std::string(prefix).append(name);
}

std::optional<catalog::item> item_of(const kv::key_value_view& stored) {
  auto record = client::decode_keyspace(stored.value);
  if (!record || record->name != stored.key.substr(name_keys.size())) return std::nullopt;
  if (!record->group || record->group.value() > wire::groups_max) return std::nullopt;
  const kv::keyspace_id id(stored.create_revision.value() * wire::groups_max + record->group.value() - 1);
  return catalog::item{id, std::move(*record), stored.mod_revision};
}

} // namespace

group_id group_of_name(std::string_view name, std::size_t groups) {
  const std::uint64_t mixed = kv::hash_of(std::array<std::uint64_t, 1>{crc32c(std::as_bytes(std::span(name)))});
  return group_id(1 + mixed % std::max<std::size_t>(groups, 1));
}

std::optional<kv::key_value_view> catalog::get(std::string_view key) const {
  if (store_ == nullptr) return std::nullopt;
  const auto found = store_->range({.key = key});
  return found && !found->kvs.empty() ? std::optional(found->kvs.front()) : std::nullopt;
}

kv::key_values catalog::below(std::string_view prefix) const {
  kv::key_values all;
  const std::string end = kv::prefix_end(prefix);
  for (std::string from(prefix); store_ != nullptr;) {
    const auto page = store_->range({.key = from, .range_end = end, .skip_count = true});
    if (!page) break;
    all.insert(all.end(), page->kvs.begin(), page->kvs.end());
    if (!page->more) break;
    from = std::string(all.back().key) + '\0';
  }
  return all;
}

std::optional<catalog::item> catalog::find(std::string_view name) const {
  const auto stored = get(key_of(name_keys, name));
  return stored ? item_of(*stored) : std::nullopt;
}

std::optional<std::vector<catalog::item>> catalog::all() const {
  std::vector<item> items;
  for (const kv::key_value_view& stored : below(name_keys)) {
    auto one = item_of(stored);
    if (!one) return std::nullopt;
    items.push_back(std::move(*one));
  }
  return items;
}

std::string_view catalog::owner_of(std::string_view certificate) const {
  return get(key_of(certificate_names, certificate)).value_or(kv::key_value_view()).value;
}

std::vector<std::string> catalog::certificates() const {
  std::vector<std::string> all;
  for (const kv::key_value_view& stored : below(certificate_names))
    all.emplace_back(stored.key.substr(certificate_names.size()));
  return all;
}

std::size_t catalog::groups() const {
  const auto stored = get(groups_key);
  if (!stored || stored->value.size() != 1) return 0;
  return std::min<std::size_t>(static_cast<unsigned char>(stored->value.text().front()), wire::groups_max);
}

bool catalog::has_created(kv::keyspace_id id) const {
  return store_ != nullptr && id.value() / wire::groups_max <= store_->current().value();
}

std::uint64_t catalog::vanished_changes() const {
  if (store_ == nullptr) return 0;
  std::set<revision> claims; // one change may claim several certificates
  for (const kv::key_value_view& stored : below(certificate_names)) claims.insert(stored.mod_revision);
  std::uint64_t present = claims.size() + get(groups_key).value_or(kv::key_value_view()).version;
  for (const kv::key_value_view& stored : below(name_keys)) present += stored.version;
  return store_->current().value() - 1 - present;
}

proposal catalog::write(chunk_arena& arena, std::span<const std::string> keys,
                        std::optional<std::string_view> value) const {
  kv::txn t;
  for (const std::string& key : keys) {
    const revision changed = get(key).value_or(kv::key_value_view()).mod_revision;
    t.compares.push_back(
        {.key = key, .target = kv::compare_target::mod, .number = static_cast<std::int64_t>(changed.value())});
    if (value)
      t.success.push_back({kv::put{.key = key, .value = *value}});
    else
      t.success.push_back({kv::delete_range{.key = key}});
  }
  const proposal plain = kv::encode_command(arena, kv::command(std::move(t)));
  return kv::for_keyspace(arena, plain.payload(), kv::catalog_keyspace);
}

proposal catalog::change(chunk_arena& arena, std::string_view name,
                         const std::optional<client::keyspace_record>& to) const {
  const std::array keys{key_of(name_keys, name)};
  return to ? write(arena, keys, client::encode_keyspace(*to)) : write(arena, keys, std::nullopt);
}

proposal catalog::claim(chunk_arena& arena, std::optional<std::string_view> name,
                        std::span<const std::string> certificates) const {
  std::set<std::string> keys;
  for (const std::string& c : certificates) keys.insert(key_of(certificate_names, c));
  return write(arena, std::vector(keys.begin(), keys.end()), name);
}

proposal catalog::decide_groups(chunk_arena& arena, std::size_t count) const {
  return write(arena, std::array{std::string(groups_key)}, std::string(1, static_cast<char>(count)));
}

catalog::subjects catalog::subjects_of(std::span<const std::byte> payload) {
  subjects all;
  const auto command = kv::decode_command(payload);
  const auto* const t = command ? std::get_if<kv::txn>(&command->what) : nullptr;
  if (t == nullptr) return all;
  for (const kv::compare& c : t->compares) {
    if (c.key.starts_with(name_keys)) all.keyspace = c.key.substr(name_keys.size());
    if (c.key.starts_with(certificate_names)) all.certificates.emplace_back(c.key.substr(certificate_names.size()));
  }
  return all;
}

} // namespace quorumd::node
