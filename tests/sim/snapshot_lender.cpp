#include "tests/sim/snapshot_lender.hpp"

#include "daemon/node/state/snapshots/snapshot_transfer.hpp"
#include "tests/sim/cluster.hpp"

#include <vector>

namespace quorumd::sim {
namespace {

storage::result<void> receive_copy(const node::snapshot_place& place, const snapshot_mark& mark,
                                   const std::vector<std::byte>& bytes) {
  node::snapshot_transfer transfer(place, mark, bytes.size());
  node::checksum_verifier verifier;
  storage::result<void> done = transfer.open();
  if (done) done = transfer.write(0, bytes);
  if (done) done = transfer.seal();
  if (!done) return done;
  for (storage::result<bool> more = true; *more;) {
    more = transfer.verify_on(verifier, bytes.size());
    if (!more) return more.error();
  }
  return transfer.publish();
}

} // namespace

storage::result<void> snapshot_lender::repair_snapshot(const node::snapshot_place& place, log_index at_least,
                                                       const wire::transport_options&, const std::string&) {
  storage::result<void> done = storage::error(storage::error_code::not_found, {}, "no member has such a snapshot");
  for (const node_id id : cluster_.with_data()) {
    if (!cluster_.up(id)) continue;
    testing::memory_files& disk = cluster_.disk(id).memory();
    const auto found = storage::open_newest_snapshot(disk, place.directory, place.group);
    if (!found || (*found)->info().mark.index < at_least) continue;
    done = receive_copy(place, (*found)->info().mark, disk.contents((*found)->path()));
    break;
  }
  has_failed_ = !done;
  return done;
}

} // namespace quorumd::sim
