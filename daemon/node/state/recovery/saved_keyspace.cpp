#include "daemon/node/state/recovery/saved_keyspace.hpp"

#include "daemon/node/state/catalog.hpp"
#include "daemon/node/state/recovery/offline.hpp"

#include <algorithm>
#include <format>
#include <string_view>
#include <utility>

namespace quorumd::node {

storage::result<saved_keyspace> read_keyspace(storage::file_system& files, const std::string& path,
                                              const keyspace_choice& choice) {
  saved_keyspace found;
  const auto offer = [&](std::string_view name, std::unique_ptr<kv::store>& store) {
    found.names.emplace_back(name);
    if (name == choice.name) found.store = std::move(store);
  };
  const auto visit = [&](applier::state& s) {
    if (found.names.empty()) offer(client::default_keyspace, s.store); // the first group has it
    if (s.tenants.empty()) return;
    // The builder has compared the stores with their catalog.
    for (const catalog::item& i : catalog(s.tenants.front().store.get()).all().value_or(std::vector<catalog::item>()))
      if (i.record.state == client::keyspace_state::ready)
        offer(i.record.name, std::ranges::lower_bound(s.tenants, i.id, {}, &applier::tenant_store::id)->store);
  };
  const kv::restoration how{
      .as_of = {}, .raise = std::min(choice.raise, number_max), .without_sessions = true, .without_standby = true};
  if (auto read = each_group(files, path, how, visit); !read) return read.error();
  std::ranges::sort(found.names);
  if (!found.store) return found;
  if (found.store->current().value() > number_max)
    return storage::error(
        storage::error_code::not_found, path,
        std::format("a revision that is {} above the snapshot's is beyond the largest, {}", choice.raise, number_max));
  if (choice.compact) drop_history(*found.store, found.store->applied().next());
  return found;
}

} // namespace quorumd::node
