#include "daemon/node/state/recovery/directory_upgrade.hpp"

#include "consensus/raft/core.hpp"
#include "consensus/storage/log_extent.hpp"
#include "consensus/storage/older_log.hpp"
#include "consensus/storage/snapshot_format.hpp"
#include "consensus/storage/wal_format.hpp"
#include "daemon/node/state/recovery/older_state.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "wire/peer_message.hpp"

#include <format>
#include <utility>

namespace quorumd::node {
namespace {

using storage::error;
using storage::error_code;
using storage::join;

constexpr std::string_view backup_name = "before-upgrade";
constexpr const char* identity_name = "identity";
constexpr const char* moved_identity = "identity.moved"; ///< in the backup, until the upgrade is finished
constexpr const char* upgraded = "upgraded";             ///< the new snapshot, and the new log, before they are used
constexpr std::size_t identity_bytes_max = std::size_t{256} * 1024;

} // namespace

directory_upgrade::directory_upgrade(storage::file_system& files, coro::entropy& entropy, std::string data_dir,
                                     storage::snapshot_progress progress)
    : files_(files)
    , entropy_(entropy)
    , data_dir_(std::move(data_dir))
    , wal_(join(data_dir_, "wal"))
    , snapshots_(join(data_dir_, "snapshots"))
    , progress_(std::move(progress)) {}

storage::result<std::optional<std::string>> directory_upgrade::run() {
  const auto unfinished = find_unfinished();
  if (!unfinished) return unfinished.error();
  const auto older = *unfinished ? storage::result<bool>(true) : storage::has_older_log(files_, wal_);
  if (!older) return older.error();
  if (!*older) return std::optional<std::string>();
  const auto lock = files_.lock(join(data_dir_, "LOCK"));
  if (!lock) return lock.error();
  if (*unfinished) {
    if (auto finished = finish(**unfinished); !finished) return finished.error();
    return *unfinished;
  }
  const auto backup = fresh_backup();
  if (!backup) return backup.error();
  if (auto built = build(*backup); !built) {
    // Best effort: the next attempt begins anew in any case.
    for (const std::string& part : {wal_, snapshots_}) (void)remove(join(part, upgraded));
    error why = built.error();
    why.detail += ". The data directory is of an earlier format and could not be upgraded; nothing in it has changed";
    return why;
  }
  // From here on the new files are in force.
  if (auto moved = files_.rename(join(data_dir_, identity_name), join(*backup, moved_identity)); !moved)
    return moved.error();
  for (const std::string& directory : {*backup, data_dir_})
    if (auto synced = files_.sync_directory(directory); !synced) return synced.error();
  if (auto finished = finish(*backup); !finished) return finished.error();
  return std::optional(*backup);
}

storage::result<bool> directory_upgrade::exists(const std::string& path) {
  const auto f = files_.open(path, storage::file_system::mode::read);
  if (f) return true;
  if (f.error().code == error_code::not_found) return false;
  return f.error();
}

storage::result<void> directory_upgrade::remove(const std::string& path) {
  auto removed = files_.remove(path);
  if (!removed && removed.error().code != error_code::not_found) return removed;
  return {};
}

/// The backup of an upgrade that a crash interrupted after the identity had moved.
storage::result<std::optional<std::string>> directory_upgrade::find_unfinished() {
  const auto names = files_.list(data_dir_);
  if (!names && names.error().code == error_code::not_found) return std::optional<std::string>();
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!name.starts_with(backup_name)) continue;
    const auto moved = exists(join(join(data_dir_, name), moved_identity));
    if (!moved) return moved.error();
    if (*moved) return std::optional(join(data_dir_, name));
  }
  return std::optional<std::string>();
}

/// A new name for the backup: there may be one from an earlier upgrade.
storage::result<std::string> directory_upgrade::fresh_backup() {
  for (int n = 1;; ++n) {
    std::string place = join(data_dir_, std::string(backup_name) + (n == 1 ? "" : std::format("-{}", n)));
    const auto used = exists(join(place, identity_name));
    if (!used) return used.error();
    if (*used) continue;
    for (const char* part : {"wal", "snapshots"})
      if (auto made = files_.make_directory(join(place, part)); !made) return made.error();
    return place;
  }
}

// --- the new files ---

storage::result<void> directory_upgrade::build(const std::string& backup) {
  // Prepared segments hold only zeros, and the first version makes new ones. Leave their room to the new files.
  if (auto dropped = remove(join(wal_, storage::reserve_name)); !dropped) return dropped;
  const auto covered = build_snapshot(backup);
  if (!covered) return covered.error();
  const auto upgrade = [](entry_kind kind,
                          std::span<const std::byte> payload) -> storage::result<std::vector<std::byte>> {
    if (kind == entry_kind::command) return upgrade_command(payload);
    return std::vector<std::byte>(payload.begin(), payload.end());
  };
  const auto logs = storage::upgrade_log(files_, wal_, join(wal_, upgraded), entropy_, upgrade, progress_);
  if (!logs) return logs.error();
  for (const storage::recovered_group& g : *logs)
    if (g.group == wire::first_group && g.start.index > *covered)
      return error(error_code::corrupt, data_dir_,
                   std::format("the log begins after entry {}, and there is no whole snapshot of what came before",
                               g.start.index.value()));
  return files_.sync_directory(wal_);
}

/// The index of the new snapshot; 0: none.
storage::result<log_index> directory_upgrade::build_snapshot(const std::string& backup) {
  if (auto removed = remove(join(snapshots_, upgraded)); !removed) return removed.error();
  const auto all = storage::list_snapshots(files_, snapshots_, wire::first_group);
  if (!all) return all.error();
  for (const storage::snapshot_file& f : *all) {
    auto old = read_older_snapshot(files_, f.path, progress_);
    if (!old && old.error().code == error_code::corrupt) continue; // the log may reach back to the earlier snapshot
    if (!old) return old.error();
    const std::string place = join(backup, "snapshots");
    const auto written = write_state(files_, place, old->info, old->state, progress_);
    if (!written) return written.error();
    if (auto moved = files_.rename(written->path, join(snapshots_, upgraded)); !moved) return moved.error();
    for (const std::string& directory : {snapshots_, place})
      if (auto synced = files_.sync_directory(directory); !synced) return synced.error();
    return old->info.mark.index;
  }
  return log_index();
}

// --- their way into place ---

storage::result<void> directory_upgrade::finish(const std::string& backup) {
  // The new log moves last. Until then, the other files may be of the first version.
  const auto waits = exists(join(wal_, upgraded));
  if (!waits) return waits.error();
  if (*waits) {
    if (auto swapped = swap_snapshots(backup); !swapped) return swapped;
    if (auto swapped = swap_log(backup); !swapped) return swapped;
  }
  return restore_identity(backup);
}

storage::result<void> directory_upgrade::move_all(const std::vector<std::string>& names, const std::string& from,
                                                  const std::string& to) {
  for (const std::string& name : names)
    if (auto moved = files_.rename(join(from, name), join(to, name)); !moved) return moved;
  if (auto synced = files_.sync_directory(to); !synced) return synced;
  return files_.sync_directory(from);
}

storage::result<void> directory_upgrade::swap_snapshots(const std::string& backup) {
  auto names = files_.list(snapshots_);
  if (!names) return names.error();
  std::erase_if(*names, [&](const std::string& name) {
    return name == upgraded || storage::snapshot_reader::open(files_, join(snapshots_, name)).has_value();
  });
  if (auto moved = move_all(*names, snapshots_, join(backup, "snapshots")); !moved) return moved;
  const auto reader = storage::snapshot_reader::open(files_, join(snapshots_, upgraded));
  if (!reader && reader.error().code == error_code::not_found) return {};
  if (!reader) return reader.error();
  const storage::snapshot_info& i = (*reader)->info();
  const std::string name = storage::snapshot_name(i.group, i.mark.index, i.mark.term, storage::snapshot_published);
  if (auto moved = files_.rename(join(snapshots_, upgraded), join(snapshots_, name)); !moved) return moved;
  return files_.sync_directory(snapshots_);
}

storage::result<void> directory_upgrade::swap_log(const std::string& backup) {
  auto names = files_.list(wal_);
  if (!names) return names.error();
  std::erase(*names, upgraded);
  if (auto moved = move_all(*names, wal_, join(backup, "wal")); !moved) return moved;
  storage::log_extent extent(files_, wal_);
  if (auto set = extent.set(1); !set) return set;
  if (auto moved = files_.rename(join(wal_, upgraded), join(wal_, storage::segment_name(1))); !moved) return moved;
  return files_.sync_directory(wal_);
}

storage::result<void> directory_upgrade::restore_identity(const std::string& backup) {
  const std::string moved = join(backup, moved_identity);
  const std::string own = join(data_dir_, identity_name);
  const auto there = exists(own);
  if (!there) return there.error();
  if (!*there) {
    const auto bytes = storage::read_small_file(files_, moved, identity_bytes_max);
    if (!bytes) return bytes.error();
    if (auto copied = storage::replace_file(files_, own, *bytes); !copied) return copied;
  }
  if (auto renamed = files_.rename(moved, join(backup, identity_name)); !renamed) return renamed;
  return files_.sync_directory(backup);
}

} // namespace quorumd::node
