#include "tests/sim/backups.hpp"

#include "daemon/cli/cluster/backup_download.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "tests/support/memory_files.hpp"

#include <span>
#include <variant>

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
  const plan& p = host_.nodes().the_plan();
  const bool is_slow = p.network.bytes_a_second != 0 || p.network.delay_most >= 5ms; // a piece may have a megabyte
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>((is_slow ? 60s : 5s) + 20 * p.log_worker.most);
  sim_entropy entropy(random_.fork(1));
  const client::client_options of_default;
  client::client& c = host_.open("", admin_endpoint_of(from));
  cli::command_context context{{host_.loop(), host_.network(), entropy, c, of_default, timeout}};
  file_.clear();
  cli::backup_download download(context, false, [this](std::string_view bytes, double) {
    file_ += bytes;
    return storage::result<void>();
  });
  const cli::backup_download::failure failed = co_await download.run(true);
  if (failed)
    host_.note("no backup: " + std::visit([](const auto& e) { return e.message(); }, *failed));
  else
    host_.complain("a backup of " + c.node_name(), restore(began, revision_before));
  co_await host_.close(&c);
  co_return !failed;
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
