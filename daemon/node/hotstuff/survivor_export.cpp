#include "daemon/node/hotstuff/survivor_export.hpp"

#include "consensus/hotstuff/block_tree.hpp"
#include "consensus/hotstuff/codec.hpp"
#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/log_reader.hpp"
#include "daemon/node/hotstuff/repair_files.hpp"
#include "daemon/node/hotstuff/replayer.hpp"

#include <algorithm>
#include <format>
#include <memory>
#include <optional>
#include <utility>

namespace quorumd::node {
namespace {

class survivor_reader {
 public:
  survivor_reader(storage::file_system& files, const hotstuff::crypto& tools, const std::string& data_dir,
                  const kv::options& store, const storage::snapshot_progress& progress)
      : files_(files)
      , tools_(tools)
      , data_dir_(data_dir)
      , store_(store)
      , progress_(progress) {}

  [[nodiscard]] storage::result<survivor_state> run(const storage::identity& whose, const ledger::charter& first) {
    auto log = storage::log_reader::open(files_, storage::join(data_dir_, "wal"), progress_, chain_group);
    if (!log) return log.error();
    storage::result<void> done = begin(first);
    if (done) done = apply_log(*log);
    if (done) done = apply_journal(*log);
    if (!done) return done.error();
    if (const log_index last = log->last(chain_group); last.value() > book().height().value()) {
      if (!book().height()) return without_state();
      out_.damage.push_back(std::format("the log reaches block {}, but block {} is damaged or missing", last.value(),
                                        book().height().next().value()));
    }
    if (const auto goal = read_repair_height(files_, tools_, data_dir_); goal > book().height())
      out_.damage.push_back(std::format("the member has not finished its repair up to block {}", goal.value()));
    if (const auto marker = storage::read_corruption_marker(files_, data_dir_); marker && !marker->empty())
      out_.damage.emplace_back("the member's state differed from that of the others when it last ran");
    out_.member = whose.node_name;
    out_.info = {whose.cluster, chain_group,
                 plain_mark(replayer_->state().applied().value(), book().last_epoch().value()), book().time_ms()};
    out_.state = replayer_->state().release();
    return std::move(out_);
  }

 private:
  [[nodiscard]] const ledger::book& book() { return replayer_->runner().ledger()->book; }
  [[nodiscard]] storage::error without_state() const {
    return {storage::error_code::corrupt, data_dir_,
            "the member has no whole snapshot that its log continues. Copy the file in another survivor's 'snapshots' "
            "into this one's, and try again"};
  }
  [[nodiscard]] storage::error unreadable() const {
    return {storage::error_code::version, data_dir_,
            "this version cannot apply the log: use the version that wrote it"};
  }

  [[nodiscard]] storage::result<void> begin(const ledger::charter& first) {
    const auto found = storage::newest_snapshot(files_, storage::join(data_dir_, "snapshots"), chain_group, progress_);
    if (!found) return found.error();
    if (found->newest) {
      auto loaded = load_common(files_, found->newest->path, tools_, store_, progress_);
      if (!loaded) return loaded.error();
      if (loaded->ledger.book.chain() != ledger::chain_of(tools_, first))
        return storage::error(storage::error_code::foreign, found->newest->path, "the snapshot is of another cluster");
      replayer_.emplace(std::move(loaded->state), std::move(loaded->ledger), silent_);
      return {};
    }
    if (first.serial != 1 || first.backup != hotstuff::digest()) return without_state();
    replayer_.emplace(applier::state{std::make_unique<kv::store>(store_), {}},
                      ledger_state{ledger::book(tools_, first), {}}, silent_);
    replayer_->runner().begin_cluster();
    return replayer_->run() ? storage::result<void>() : unreadable();
  }

  [[nodiscard]] storage::result<void> apply(const hotstuff::block_ref& b) {
    replayer_->runner().snapshot_begun();
    replayer_->runner().push(b);
    return replayer_->run() ? storage::result<void>() : unreadable();
  }

  [[nodiscard]] storage::result<void> apply_log(storage::log_reader& log) {
    const auto read =
        log.visit(chain_group, log_index(book().height().value()), [&](const entry& e) -> storage::result<void> {
          if (e.index().value() != book().height().next().value()) return {}; // after a gap
          const auto b = hotstuff::decode_committed(tools_, e.payload());
          return b && b->block->height == book().height().next() ? apply(b->block) : unreadable();
        });
    return read ? storage::result<void>() : read.error();
  }

  /// A commit reaches the log only after its writes were acknowledged. But each voter that caused it has the block and
  /// its certificate in the journal. Blocks after the end of the epoch are void.
  [[nodiscard]] storage::result<void> apply_journal(storage::log_reader& log) {
    out_.rank = {book().anchor().members.epoch, book().anchor().root.at};
    std::vector<hotstuff::block_ref> blocks;
    std::vector<hotstuff::certificate> certificates;
    const auto damaged = log.visit(storage::journal_group, {}, [&](const entry& e) -> storage::result<void> {
      if (e.kind() != entry_kind::signer)
        return blocks.emplace_back(hotstuff::decode_block(tools_, e.payload())) ? storage::result<void>()
                                                                                : unreadable();
      const auto saved = hotstuff::decode_saved(e.payload());
      if (!saved) return unreadable();
      certificates.push_back(saved->signer.high);
      return {};
    });
    if (!damaged) return damaged.error();
    if (log.has_lost_end()) out_.damage.emplace_back("the log has lost its end");
    if (*damaged != 0) out_.damage.emplace_back("the journal has damaged entries");
    hotstuff::block_tree tree(book().anchor().root);
    std::ranges::stable_sort(blocks, {}, &hotstuff::block::height);
    for (const hotstuff::block_ref& b : blocks)
      if (b->epoch() == out_.rank.epoch && tree.fits(*b)) tree.add(b, true);
    for (const hotstuff::certificate& q : certificates) tree.certify(q);
    const hotstuff::certificate* const top = tree.highest();
    if (top == nullptr) return {};
    out_.rank.at = top->at;
    for (const hotstuff::block_ref& b : tree.path_to(top->block)) {
      if (book().anchor().members.epoch != out_.rank.epoch) break;
      if (auto applied = apply(b); !applied) return applied;
    }
    return {};
  }

  storage::file_system& files_;
  const hotstuff::crypto& tools_;
  const std::string& data_dir_;
  const kv::options store_;
  const storage::snapshot_progress& progress_;
  observer silent_;
  std::optional<replayer> replayer_;
  survivor_state out_;
};

} // namespace

storage::result<survivor_state> read_survivor(storage::file_system& files, const hotstuff::crypto& tools,
                                              const std::string& data_dir, const kv::options& store,
                                              const storage::snapshot_progress& progress) {
  const auto whose = storage::read_identity(files, data_dir);
  if (!whose && whose.error().code == storage::error_code::not_found)
    return storage::error(storage::error_code::not_found, data_dir, "there is no data directory of a member here");
  if (!whose) return whose.error();
  if (const auto first = ledger::decode_charter(whose->beginning))
    return survivor_reader(files, tools, data_dir, store, progress).run(*whose, *first);
  if (storage::has_member_key(files, data_dir))
    return storage::error(storage::error_code::version, data_dir,
                          "this version cannot read the directory's first charter");
  return storage::error(storage::error_code::foreign, data_dir,
                        "this is a member of a Raft cluster: see 'quorumd recover'");
}

} // namespace quorumd::node
