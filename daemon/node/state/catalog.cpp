#include "daemon/node/state/catalog.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <cstdint>
#include <map>
#include <variant>

namespace quorumd::node {
namespace {

constexpr std::string_view names = "name/";
constexpr std::string_view certificate_names = "certificate/";

std::string key_of(std::string_view prefix, std::string_view name) {
  return std::string(prefix).append(name);
}

std::optional<catalog::item> item_of(const kv::key_value_view& stored) {
  auto record = client::decode_keyspace(stored.value);
  if (!record || record->name != stored.key.substr(names.size())) return std::nullopt;
  return catalog::item{kv::keyspace_id(stored.create_revision.value()), std::move(*record), stored.mod_revision};
}

} // namespace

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
  const auto stored = get(key_of(names, name));
  return stored ? item_of(*stored) : std::nullopt;
}

std::optional<std::vector<catalog::item>> catalog::all() const {
  std::vector<item> items;
  for (const kv::key_value_view& stored : below(names)) {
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

proposal catalog::change(chunk_arena& arena, std::string_view name,
                         const std::optional<client::keyspace_record>& to) const {
  std::map<std::string, std::string_view> owners;
  if (const auto before = find(name))
    for (const std::string& c : before->record.settings.certificates) owners[key_of(certificate_names, c)] = {};
  if (to)
    for (const std::string& c : to->settings.certificates) owners[key_of(certificate_names, c)] = name;

  kv::txn t;
  const auto unless_changed = [&](std::string_view key) {
    const revision changed = get(key).value_or(kv::key_value_view()).mod_revision;
    t.compares.push_back(
        {.key = key, .target = kv::compare_target::mod, .number = static_cast<std::int64_t>(changed.value())});
  };
  const std::string key = key_of(names, name);
  const std::string value = to ? client::encode_keyspace(*to) : std::string();
  unless_changed(key);
  if (to)
    t.success.push_back({kv::put{.key = key, .value = value}});
  else
    t.success.push_back({kv::delete_range{.key = key}});
  for (const auto& [certificate, owner] : owners) {
    unless_changed(certificate);
    t.success.push_back({kv::put{.key = certificate, .value = owner}});
  }
  const proposal plain = kv::encode_command(arena, kv::command(std::move(t)));
  return kv::for_keyspace(arena, plain.payload(), kv::catalog_keyspace);
}

std::string catalog::name_in(std::span<const std::byte> payload) {
  const auto command = kv::decode_command(payload);
  const auto* const t = command ? std::get_if<kv::txn>(&command->what) : nullptr;
  if (t == nullptr || t->compares.empty() || !t->compares.front().key.starts_with(names)) return {};
  return std::string(t->compares.front().key.substr(names.size()));
}

} // namespace quorumd::node
