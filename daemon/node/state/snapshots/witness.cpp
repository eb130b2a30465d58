#include "daemon/node/state/snapshots/witness.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"

namespace quorumd::node {

std::string witness_directory(const std::string& snapshot_directory) {
  return storage::join(snapshot_directory, "witness");
}

std::unique_ptr<kv::store> empty_store(log_index applied) {
  kv::store fresh(kv::options{});
  kv::snapshot_header header = kv::snapshot_cursor(fresh).header();
  header.applied = applied;
  kv::store_builder builder(kv::options{}, header);
  auto store = builder.finish();
  QUORUMD_INVARIANT(store.has_value(), "a store without a key can be built");
  return std::move(*store);
}

storage::result<std::unique_ptr<storage::snapshot_reader>> open_for_witness(const snapshot_place& place) {
  auto newest = storage::open_newest_snapshot(place.files, place.directory, place.group);
  if (!newest) return newest.error();
  state_builder members; // they stand in the first block
  if (auto read = members.read_on(**newest, 1); !read) return read.error();
  applier::state state{.store = empty_store((*newest)->info().mark.index), .members = members.members()};

  const std::string directory = witness_directory(place.directory);
  if (auto made = place.files.make_directory(directory); !made) return made.error();
  auto written = write_state(place.files, directory, (*newest)->info(), state, {});
  if (!written) return written.error();
  (void)storage::remove_snapshots_below(place.files, directory, place.group, written->info.mark.index);
  return storage::snapshot_reader::open(place.files, written->path);
}

} // namespace quorumd::node
