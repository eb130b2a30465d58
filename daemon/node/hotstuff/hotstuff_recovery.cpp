#include "daemon/node/hotstuff/hotstuff_recovery.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "consensus/storage/member_log.hpp"
#include "daemon/etcd_files/snapshot_input.hpp"
#include "daemon/node/hotstuff/member_key.hpp"
#include "daemon/node/hotstuff/repair_files.hpp"
#include "daemon/node/hotstuff/replayer.hpp"
#include "daemon/node/state/recovery/offline.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

using storage::error_code;

static_assert(chain_group == storage::member_chain_group);

void take_replayed(replayer& from, recovered_member& to) {
  to.start.ledger = from.runner().release();
  to.state = from.state().release();
}

/// The goal is durable before the repair touches the log. Otherwise a restart would end the repair early, and the
/// member would serve a state older than it has served.
storage::result<void> set_repair_goal(hotstuff_start& start, storage::file_system& files, const hotstuff::crypto& tools,
                                      const std::string& data_dir) {
  const auto promised = start.journal.state ? start.journal.state->signer.high.epoch : hotstuff::epoch_number();
  const auto reached = start.ledger ? start.ledger->book.anchor().members.epoch : hotstuff::epoch_number();
  const hotstuff::block_height saved = read_repair_height(files, tools, data_dir);
  const bool was_interrupted = promised > reached || saved > start.log.last;
  if (!start.lost && was_interrupted) start.lost.emplace();
  const auto goal = start.lost ? std::max(saved, start.log.last) : hotstuff::block_height();
  if (start.lost) {
    start.lost->height = goal;
    start.lost->epoch = promised;
  }
  return goal == saved ? storage::result<void>() : save_repair_height(files, tools, data_dir, goal);
}

} // namespace

snapshot_place hotstuff_recovery::place() const {
  return {seams_.files, out_.directory->snapshot_directory(), out_.self.cluster, chain_group};
}

storage::result<recovered_member> hotstuff_recovery::run(const recovery_progress& progress) {
  storage::result<void> done = open_directory();
  if (done) done = load_snapshot(progress.snapshot);
  if (done) done = begin_cluster(progress.snapshot);
  if (done) done = open_log(progress.log);
  if (done) done = check_log();
  if (done) done = replay(progress.log);
  if (done) done = read_journal();
  if (done) done = set_repair_goal(out_.start, seams_.files, *charter_.keys, options_.data_dir);
  if (!done) return done.error();
  choose_charter();
  return std::move(out_);
}

void hotstuff_recovery::choose_charter() {
  ledger::charter newest = charter_.charter;
  if (out_.start.ledger) {
    const ledger::charter& own = *out_.start.ledger->book.in_force();
    if (own.serial >= newest.serial) newest = own;
    if (const auto saved = save_charter(seams_.files, *charter_.keys, options_.data_dir, own); !saved)
      seams_.observer.snapshot_failed(saved.error().message());
  }
  if (out_.start.lost) {
    const auto saved = read_saved_charter(seams_.files, *charter_.keys, options_.data_dir);
    if (saved && saved->serial >= newest.serial) newest = *saved;
    out_.start.lost->charter = newest;
  }
  out_.self.members = members_of(newest);
  out_.self.members_index = log_index(newest.serial);
}

storage::result<void> hotstuff_recovery::check_charter(const storage::identity& expected) const {
  const auto refuse = [&](const std::string& why) {
    return storage::error(error_code::foreign, options_.data_dir, why);
  };
  if (const auto found = storage::read_identity(seams_.files, options_.data_dir)) {
    if (found->cluster == expected.cluster) return {};
    return refuse("this member began with another charter than cluster.charter. A running cluster changes only by "
                  "'quorumd charter next' and 'quorumd charter approve'. Put the earlier file back. If that file was "
                  "wrong from the start, this member needs a new key (docs/operating/hotstuff.md)");
  }
  const ledger::charter_member* const own = charter_.charter.find(expected.node);
  if (own == nullptr || own->key != charter_.own_key)
    return refuse("the charter does not have this directory's key. 'quorumd charter key' prints the lines for it");
  if (own->name != expected.node_name)
    return refuse(
        std::format("the charter has this directory's key for {}, and node.name is {}", own->name, expected.node_name));
  return {};
}

storage::result<void> hotstuff_recovery::open_directory() {
  wire::local_identity& self = out_.self = options_.transport.self;
  self.by_charter = true;
  self.cluster = cluster_id(load_le<std::uint64_t>(ledger::chain_of(*charter_.keys, charter_.charter).data()) | 1);
  self.cluster_name = charter_.charter.name;
  self.id = ledger::charter_member{.key = charter_.own_key}.id();
  const storage::identity expected{.cluster = self.cluster,
                                   .cluster_name = self.cluster_name,
                                   .node = self.id,
                                   .node_name = self.name,
                                   .beginning = ledger::encode(charter_.charter)};
  if (auto fits = check_charter(expected); !fits) return fits;
  auto directory = storage::data_directory::open(seams_.files, options_.data_dir, expected, seams_.entropy, {},
                                                 options_.admin_socket);
  if (!directory) return directory.error();
  out_.directory = std::move(*directory);
  self.incarnation = out_.directory->identity().incarnation;
  self.boot = boot_id(seams_.entropy.next() | 1);
  const std::string new_key = storage::join(options_.data_dir, storage::new_key_name);
  const std::string own_key = storage::join(options_.data_dir, storage::member_key_name);
  if (!seams_.files.open(own_key, storage::file_system::mode::read))
    if (auto renamed = seams_.files.rename(new_key, own_key); !renamed) return renamed;
  // A backup of an earlier life may be ahead of the log.
  const std::string backups = backup_directory(options_.data_dir);
  storage::result<void> done = seams_.files.make_directory(backups);
  if (done) done = storage::remove_unfinished_snapshots(seams_.files, backups);
  if (done) (void)storage::remove_snapshots_below(seams_.files, backups, chain_group, log_index(number_max));
  return done ? seams_.files.sync_directory(options_.data_dir) : done;
}

storage::result<void> hotstuff_recovery::load_snapshot(const storage::recovery_progress& progress) {
  out_.state.store = std::make_unique<kv::store>(options_.store);
  if (auto cleaned = storage::remove_unfinished_snapshots(seams_.files, place().directory); !cleaned) return cleaned;
  const auto found = storage::newest_snapshot(seams_.files, place().directory, chain_group, progress);
  if (!found) return found.error();
  for (const storage::error& d : found->damaged) seams_.observer.snapshot_failed(d.message());
  if (!found->newest) return {};
  auto loaded = load_common(seams_.files, found->newest->path, *charter_.keys, options_.store, progress);
  if (!loaded) return loaded.error();
  const auto file = storage::snapshot_reader::open(seams_.files, found->newest->path);
  if (!file) return file.error();
  content_digest sum(*charter_.keys, loaded->ledger.book.in_force()->level);
  for (storage::result<bool> more = true; *more;) {
    more = sum.read_on(**file, options_.slice_bytes);
    if (!more) return more.error();
    if (progress) progress((*file)->position(), (*file)->bytes());
  }
  out_.state = std::move(loaded->state);
  out_.start.ledger = std::move(loaded->ledger);
  out_.start.snapshot = {sum.finish(found->newest->info.mark), found->newest->bytes};
  return {};
}

/// Only the first charter can begin without a snapshot.
storage::result<void> hotstuff_recovery::begin_cluster(const storage::recovery_progress& progress) {
  const auto first = ledger::decode_charter(out_.directory->identity().beginning);
  if (!first)
    return storage::error(error_code::version, options_.data_dir,
                          "this version cannot read the directory's first charter");
  const bool has_backup = first->backup != hotstuff::digest();
  if (out_.start.ledger || first->serial != 1 || (has_backup && charter_.backup.empty())) return {};
  if (!has_backup && !charter_.backup.empty())
    return storage::error(
        error_code::foreign, charter_.backup,
        "the charter names no backup. Make it with 'quorumd charter new --backup', or remove hotstuff.backup");
  if (has_backup) {
    etcd_files::snapshot_input input(seams_.files, charter_.backup, options_.data_dir, progress);
    const auto sum = digest_of_file(input, charter_.backup);
    if (!sum) return sum.error();
    if (*sum != first->backup)
      return storage::error(error_code::foreign, charter_.backup, "this is not the backup that the charter names");
    if (auto usable = check_not_standby(input, charter_.backup); !usable) return usable;
    auto store = read_backup(input, charter_.backup, progress);
    if (!store) return store.error();
    out_.state.store = std::move(*store);
  }
  replayer r(std::move(out_.state), {ledger::book(*charter_.keys, *first), {}}, seams_.observer);
  r.runner().begin_cluster();
  (void)r.run();
  if (has_backup) {
    const auto written = write_common(place(), *charter_.keys, r.state(), *r.runner().ledger());
    if (!written) return written.error();
    out_.start.snapshot = *written;
  }
  take_replayed(r, out_);
  return {};
}

storage::result<void> hotstuff_recovery::open_log(const storage::recovery_progress& progress) {
  std::vector<storage::group_snapshot> snapshots;
  if (const auto& s = out_.start.snapshot)
    snapshots.push_back({chain_group, plain_mark(s->summary.height.value(), s->summary.epoch.value())});
  storage::wal_options tolerant = options_.wal;
  tolerant.refetched = chain_group;
  const auto refetch = [this](const storage::lost_end& lost) -> storage::result<void> {
    if (auto allowed = storage::check_member_loss(lost); !allowed) return allowed;
    seams_.observer.log_end_lost(lost.why.message());
    return {};
  };
  auto opened = storage::wal::open(seams_.files, out_.directory->wal_directory(), tolerant, seams_.entropy, snapshots,
                                   progress, {}, refetch);
  if (!opened) return opened.error();
  out_.wal = std::move(*opened);
  for (const storage::recovered_group& g : out_.wal->recovered()) {
    if (g.group == storage::journal_group) out_.start.log.journal_last = g.last;
    if (g.group != chain_group) continue;
    out_.start.log.first = hotstuff::block_height(g.start.index.value() + 1);
    out_.start.log.last = hotstuff::block_height(g.last.value());
  }
  return {};
}

storage::error hotstuff_recovery::malformed(const entry& e) const {
  return {error_code::version, out_.directory->wal_directory(),
          std::format("this version cannot apply entry {}: start the version that wrote it", e.index().value())};
}

storage::result<void> hotstuff_recovery::read_group(group_id group, log_index after, const auto& take) const {
  const auto g = std::ranges::find(out_.wal->recovered(), group, &storage::recovered_group::group);
  if (g == out_.wal->recovered().end()) return {};
  for (after = std::max(after, g->start.index); after < g->last;) {
    const auto entries = out_.wal->read_now(group, after.next(), g->last, options_.slice_bytes);
    if (!entries) return entries.error();
    for (const entry& e : *entries)
      if (auto taken = take(e); !taken) return taken;
    after = entries->back().index();
  }
  return {};
}

/// Notices if the log does not continue the state, or has a damaged block.
storage::result<void> hotstuff_recovery::check_log() {
  hotstuff_start& start = out_.start;
  if (start.ledger ? start.log.first > start.ledger->book.height().next() : bool(start.log.last)) {
    start.ledger.reset();
    start.snapshot.reset();
    out_.state = {std::make_unique<kv::store>(options_.store), {}};
    start.lost.emplace();
    seams_.observer.ordering_trouble(std::format("the snapshot in {} is damaged or missing. This member keeps its key, "
                                                 "and fetches one from the others. Check the disk",
                                                 place().directory));
  }
  if (out_.wal->damage().empty()) return {};
  auto read = read_group(chain_group, {}, [](const entry&) { return storage::result<void>(); });
  if (read)
    for (const storage::error& d : out_.wal->damage()) seams_.observer.log_damaged(d.message());
  if (read || read.error().code != error_code::corrupt) return read;
  start.lost.emplace().has_damaged_log = true;
  seams_.observer.ordering_trouble(std::format("a committed block in {} is damaged. This member keeps its key, and "
                                               "fetches the blocks from the others. Check the disk",
                                               read.error().path));
  return {};
}

/// A snapshot that a crash interrupted is written now, because other members may need this one's word for it.
storage::result<void> hotstuff_recovery::replay(const storage::recovery_progress& progress) {
  log_positions& log = out_.start.log;
  if (!out_.start.ledger || out_.start.lost) return {};
  const log_index covered(out_.start.ledger->book.height().value());
  replayer r(std::move(out_.state), std::move(*out_.start.ledger), seams_.observer);
  auto done = read_group(chain_group, covered, [&](const entry& e) -> storage::result<void> {
    const auto b = hotstuff::decode_committed(*charter_.keys, e.payload());
    if (!b || b->block->height.value() != e.index().value()) return malformed(e);
    log.last_at = {b->block->epoch(), b->block->at};
    r.runner().push(b->block);
    if (!r.run()) return malformed(e);
    if (progress) progress(e.index().value(), log.last.value());
    if (!r.runner().wants_snapshot()) return {};
    r.runner().snapshot_begun();
    if (const auto written = write_common(place(), *charter_.keys, r.state(), *r.runner().ledger()))
      out_.start.snapshot = *written;
    else
      seams_.observer.snapshot_failed(written.error().message());
    return {};
  });
  take_replayed(r, out_);
  return done;
}

storage::result<void> hotstuff_recovery::read_journal() {
  hotstuff::journaled& kept = out_.start.journal;
  return read_group(storage::journal_group, {}, [&](const entry& e) -> storage::result<void> {
    if (e.kind() == entry_kind::signer) {
      kept.state = hotstuff::decode_saved(e.payload());
      return kept.state ? storage::result<void>() : malformed(e);
    }
    const hotstuff::block_ref b = hotstuff::decode_block(*charter_.keys, e.payload());
    if (!b) return malformed(e);
    out_.start.log.journaled.push_back({e.index(), {b->epoch(), b->at}, b->id});
    if (b->height > out_.start.log.last) kept.blocks.push_back(b);
    return {};
  });
}

} // namespace quorumd::node
