#include "consensus/storage/posix_files.hpp"
#include "daemon/cli/cluster/snapshot_save.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/framework/views/snapshot_text.hpp"
#include "daemon/health/route_notes.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/server/invited_files.hpp"
#include "daemon/server/options.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// A progress bar in bytes. Exists while a file is read or written.
class file_bar {
 public:
  explicit file_bar(std::string_view what)
      : bar_(what, clock_.now()) {}
  [[nodiscard]] storage::snapshot_progress progress() {
    return [this](std::uint64_t done, std::uint64_t total) {
      const double share = total == 0 ? -1 : static_cast<double>(done) / static_cast<double>(total);
      bar_.update(std::min(share, 1.0), done, clock_.now());
    };
  }

 private:
  coro::steady_clock clock_;
  progress_bar bar_;
};

int run_snapshot_status(const invocation& in) {
  storage::posix_files files;
  const auto input = open_snapshot_input(files, in.argument(1), in);
  if (!input) return complain(input.error());
  const std::string& path = (*input)->path();
  const auto found = [&] {
    file_bar bar("bytes read");
    return node::examine_snapshot(**input, path, bar.progress());
  }();
  if (!found) return complain(found.error());
  if (found->etcd) warn_of_locked_out(found->etcd->locked_out);
  return print(in.json() ? snapshot_json(path, *found) : snapshot_text(path, *found));
}

int run_restore(const invocation& in) {
  const auto read = settings_of(in);
  if (read.has_error()) return complain(read.error());
  const auto settings = (*read)();
  if (settings.has_error()) return complain(settings.error());
  if (settings->cluster.by_charter())
    return complain(usage("a HotStuff cluster begins with a backup by its charter: see 'quorumd charter new --backup' "
                          "and hotstuff.backup"));
  if (settings->cluster.joins())
    return complain(usage("snapshot restore: a restored cluster is a new one. Name its members in cluster.members, and "
                          "leave cluster.join out"));
  node::node_options options = daemon::node_options_of(*settings);
  const node::restore_plan plan{.data_dir = std::move(options.data_dir),
                                .self = std::move(options.self),
                                .state = {.as_of = revision(in.count("revision")), .raise = in.count("bump-revision")},
                                .compact = in.has("mark-compacted"),
                                .may_lose_tls = !daemon::uses_tls(settings->tls) && !in.has("without-tls"),
                                .memory_bytes = settings->runtime.memory_limit()};
  storage::posix_files files(storage::posix_files::owner::directory);
  const auto input = open_snapshot_input(files, in.argument(1), in);
  if (!input) return complain(input.error());
  coro::system_entropy entropy;
  const auto restored = [&] {
    file_bar bar("bytes");
    return node::restore_snapshot(**input, entropy, (*input)->path(), plan, bar.progress());
  }();
  if (!restored) return complain(restored.error());
  const int code = print(in.json() ? snapshot_json(plan.data_dir, *restored) : snapshot_text(plan.data_dir, *restored));
  if (restored->returned_leases != 0)
    remark(std::format("keys of this revision have {} that ended later. Such a lease ends again {} s after the start, "
                       "and deletes its keys",
                       counted(restored->returned_leases, "lease"), kv::lease_ttl_least_s));
  if (settings->cluster.members.size() > 1)
    remark("restore the same file with the same options on every member before you start them");
  if (plan.may_lose_tls && !daemon::invited_files(plan.data_dir).exist())
    remark(std::format("{}. If it was invited, copy the files tls-* from its old data directory before you start it",
                       restored->info.uses_tls
                           ? "the backup's cluster used TLS, so without TLS this member starts only on loopback"
                           : "a backup has no certificates, so this member will serve clients without TLS"));
  const std::string open =
      health::open_default_after_restore(daemon::routes_of(*settings), restored->keyspaces.count != 0);
  if (!open.empty()) remark(open);
  return code;
}

/// An option that only one action takes.
struct own_option {
  std::string_view name;
  std::string_view action;
};
constexpr std::array<own_option, 14> own_options{{{"config", "restore"},
                                                  {"data-dir", "restore"},
                                                  {"name", "restore"},
                                                  {"set", "restore"},
                                                  {"revision", "restore"},
                                                  {"bump-revision", "restore"},
                                                  {"mark-compacted", "restore"},
                                                  {"without-tls", "restore"},
                                                  {"stale", "save"},
                                                  {"keyspace", "save"},
                                                  {"force", "save"},
                                                  {"format", "save"},
                                                  {"encrypt-to", "save"},
                                                  {"keep", "save"}}};

int run_snapshot(const invocation& in) {
  const std::string& action = in.argument(0);
  for (const own_option& o : own_options)
    if (in.has(o.name) && o.action != action && (o.name != "data-dir" || action != "save"))
      return complain(usage(std::format("snapshot {}: --{} only works with snapshot {}", action, o.name, o.action)));
  if (action == "save" && in.has("identity"))
    return complain(usage("snapshot save: --identity decrypts. Use --encrypt-to"));
  if (action == "status") return run_snapshot_status(in);
  if (action == "restore") return run_restore(in);
  if (action == "save") return run_save(in);
  return complain(no_such_action(in.command(), action));
}

std::vector<option_spec> snapshot_options() {
  std::vector<option_spec> all = node_options();
  const std::vector<option_spec> more = {
      {"revision", "R", option_kind::positive, "restore: restore this revision, if the snapshot has its history"},
      {"bump-revision", "N", option_kind::count, "restore: add N to the revision"},
      {"mark-compacted", "", option_kind::flag,
       "restore: leave history out, so that watches from earlier revisions fail instead of missing changes"},
      {"without-tls", "", option_kind::flag,
       "restore: let the member serve without TLS, although the backup's did not"},
      {"stale", "", option_kind::flag, "save: take the asked node's own state, which may lag; needs no majority"},
      {"format", "quorumd|etcd", option_kind::choice, "save: with etcd, write a file that etcd can restore too"},
      {"force", "", option_kind::flag, "save: replace FILE if it exists"},
      {"keep", "N", option_kind::positive, "save: FILE is a directory; name the backup by date and keep the newest N"},
      encrypt_option(),
      identity_option()};
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

} // namespace

command_spec snapshot_command() {
  return {.name = "snapshot",
          .summary = "save, check and restore backups of the whole cluster",
          .arguments = {{"save|status|restore"}, {"FILE"}},
          .options = snapshot_options(),
          .details =
              "  save FILE      save everything acknowledged so far, with its history, and check the file. The\n"
              "                 cluster continues meanwhile. With --keep 14, FILE is a directory: the backup gets\n"
              "                 the name CLUSTER-DATE.snap, and only this store's newest 14 stay\n"
              "  status FILE    check all checksums and print what the file contains\n"
              "  restore FILE   create the data directory of a member of a new cluster. Name the member as for\n"
              "                 'serve', with --config, or with --data-dir for a cluster of one. Run it on every\n"
              "                 member, with the same file and options, then start them\n"
              "\n"
              "FILE may be a pipe, and '-' is standard output or input. gzip and zip files are unpacked. Both need\n"
              "space for a copy in TMPDIR, or in /var/tmp.\n"
              "\n"
              "With --data-dir, 'save' reads the directory of a stopped HotStuff member, and changes nothing in it.\n"
              "Use that when the quorum is lost for good, because --stale may lack the last acknowledged writes.\n"
              "\n"
              "With --keyspace, 'save' writes that keyspace alone, in etcd's format. 'quorumd keyspace create\n"
              "--from FILE' loads it.\n"
              "\n"
              "'status' and 'restore' also take etcd's snapshots. A backup has no certificates, not even those\n"
              "that an invited member keeps in its data directory as tls-*. If the backup's cluster used TLS, a\n"
              "restored member without TLS starts only on loopback, unless 'restore' gets --without-tls.\n"
              "\n"
              "A restored cluster is a new one: it refuses members and data directories of the old cluster. Its\n"
              "revisions go back to the snapshot's. If clients remember revisions, for example to watch keys,\n"
              "restore with --bump-revision 1000000000 --mark-compacted.",
          .examples = {"quorumd snapshot save backup.snap", "quorumd snapshot save --keep 14 /var/backups/quorumd",
                       "quorumd snapshot save backup.snap --endpoint 10.0.0.2:2379 --stale",
                       "quorumd snapshot save survivor.snap --data-dir /var/lib/quorumd",
                       "quorumd snapshot status backup.snap",
                       "quorumd snapshot restore backup.snap --config /etc/quorumd/quorumd.yaml",
                       "quorumd snapshot restore backup.snap --data-dir /tmp/look --revision 4711"},
          .run = run_snapshot};
}

} // namespace quorumd::cli
