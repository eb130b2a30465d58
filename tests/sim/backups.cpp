#include "tests/sim/backups.hpp"

#include "consensus/storage/backup_file.hpp"
#include "daemon/node/recovery/offline.hpp"
#include "tests/support/memory_files.hpp"

#include <span>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

coro::task<void> backups::work(coro::time_point until) {
  while (host_.clock().now() < until || counters_[counter::backups] == 0) {
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(100ms), coro::duration(2s)));
    co_await take(random_.pick(host_.nodes().with_data()));
  }
}

coro::task<bool> backups::take(node_id from) {
  const coro::time_point began = host_.clock().now();
  const std::uint64_t revision_before = host_.nodes().changes().history().last();
  client_ = &host_.open("", admin_endpoint_of(from));
  const bool saved = co_await save();
  if (saved) host_.complain("a backup of " + client_->node_name(), restore(began, revision_before));
  co_await host_.close(client_);
  co_return saved;
}

coro::task<client::call_result> backups::ask(client::client_body body) {
  const plan& p = host_.nodes().the_plan();
  const bool is_slow = p.network.bytes_a_second != 0 || p.network.delay_most >= 5ms; // a piece may have a megabyte
  return client_->call(std::move(body), host_.clock().now() + (is_slow ? 60s : 5s) + 20 * p.log_worker.most);
}

coro::task<bool> backups::save() {
  file_.clear();
  std::vector<std::uint64_t> sizes;
  for (group_id next(2);;) {
    const std::size_t before = file_.size();
    const std::optional<std::uint64_t> groups = co_await save(next);
    if (!groups) co_return false;
    sizes.push_back(file_.size() - before);
    if (*groups == 0) break;
    next = next.value() < *groups ? next.next() : wire::first_group;
  }
  if (sizes.size() > 1) file_ += storage::backup_index(sizes);
  co_return true;
}

coro::task<std::optional<std::uint64_t>> backups::save(group_id group) {
  const client::range_read any{.request = {.key = "-"}, .serializable = false};
  const client::call_result current = co_await ask(any);
  if (!current) co_return std::nullopt;
  client::snapshot_request r{.at_least = {}, .group = group};
  const boot_id confirmed = client_->server().boot;
  client::snapshot_reply opened;
  while (r.handle == 0 || r.offset < opened.total) {
    const client::call_result answer = co_await ask(r);
    if (!answer || (r.handle == 0 && client_->server().boot != confirmed)) co_return std::nullopt;
    const auto& reply = std::get<client::snapshot_reply>(answer->reply.body);
    if (r.handle == 0) opened = reply;
    file_ += reply.bytes;
    r = {.handle = opened.handle, .offset = r.offset + reply.bytes.size(), .at_least = opened.index, .group = group};
    // The protocol has no wait for a snapshot, so the client asks again.
    if (r.handle == 0) co_await host_.loop().timers().sleep_for(50ms);
  }
  co_return opened.groups;
}

std::string backups::copy_to(testing::memory_files& disk) const {
  std::string path = "/saved/backup";
  const auto bytes = std::as_bytes(std::span(file_));
  disk.make_directory("/saved").value();
  (void)disk.open(path, storage::file_system::mode::create).value();
  disk.set_contents(path, {bytes.begin(), bytes.end()});
  return path;
}

complaint backups::restore(coro::time_point began, std::uint64_t revision_before) {
  testing::memory_files disk;
  const std::string path = copy_to(disk);
  // The first keyspace was created meanwhile. The command then reports a failure too.
  if (!node::check_all_groups(disk, path) && host_.nodes().the_plan().group.groups > 1) return {};
  ++counters_[counter::backups];

  const auto saved = node::examine_snapshot(disk, path, {});
  if (!saved) return "it cannot be read: " + saved.error().message();
  if (saved->current.value() < revision_before)
    return "it ends at revision " + std::to_string(saved->current.value()) + ", but " +
           std::to_string(revision_before) + " was committed before it began";
  if (saved->hash != host_.nodes().changes().hash_at(saved->info.mark.index)) return "the cluster never had its state";
  const auto check_keyspaces = [&](node::applier::state& group) {
    for (const node::applier::tenant_store& t : group.tenants)
      if (t.id != kv::catalog_keyspace)
        host_.complain("a keyspace in a backup", records_.history_of(t.id).copied(began, *t.store));
  };
  if (const auto read = node::each_group(disk, path, {}, check_keyspaces); !read) return read.error().message();

  node::restore_plan to{.data_dir = "/data", .self = identity_of(1, node_id(1)), .state = {.without_sessions = true}};
  to.state.as_of =
      revision(random_.between(std::max<std::uint64_t>(saved->compacted.value(), 1), saved->current.value()));
  sim_entropy entropy(random_.fork(file_.size()));
  const auto restored = node::restore_snapshot(disk, entropy, path, to, {});
  if (!restored) return "it cannot be restored: " + restored.error().message();
  if (restored->keyspaces.keys != saved->keyspaces.keys) return "its restore loses keys of other keyspaces";
  if (restored->keys != host_.nodes().changes().keys_at(to.state.as_of))
    return "its restore to revision " + std::to_string(to.state.as_of.value()) + " has other keys than the cluster had";
  const auto directory = node::examine(disk, entropy, to.data_dir);
  return directory ? complaint() : "no node could start from it: " + directory.error().message();
}

} // namespace quorumd::sim
