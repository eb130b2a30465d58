#include "daemon/node/group/replica_health.hpp"

#include "consensus/storage/data_directory.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {

replica_health::replica_health(const turn_context& turn, const replica_resources& r, state_machine& machine,
                               const std::string& corrupt)
    : turn_(turn)
    , resources_(r)
    , machine_(machine) {
  turn_.admitted.set_corrupt(corrupt);
  if (!corrupt.empty()) turn_.observer.corrupt(corrupt);
}

bool replica_health::judge(const std::string& why) {
  if (has_diverged_ || turn_.admitted.corrupt().empty() == why.empty()) return false;
  turn_.admitted.set_corrupt(why);
  turn_.observer.corrupt(why);
  turn_.tasks.spawn(write_marker(why));
  if (why.empty()) return false;
  turn_.queues[waits_for::commit].end(); // the answers would come from that state
  turn_.queues.refuse(request_errc::corrupt, why);
  machine_.state_lost();
  return true;
}

coro::task<void> replica_health::write_marker(std::string why) {
  auto write = [&r = resources_, &why] {
    return storage::write_corruption_marker(r.snapshots.files, r.data_dir, why, r.snapshots.group);
  };
  const storage::result<void> noted = co_await coro::run_on(resources_.snapshot_worker, turn_.loop, write);
  if (!noted) turn_.observer.corruption_marker_failed(noted.error().message());
}

void replica_health::diverge() {
  turn_.tasks.spawn(mark_diverged());
  if (machine_.state_to_change().is_witness())
    judge("the leader lacks writes that this witness knows as committed. A witness has no copy of them. If no data "
          "directory has them, run 'quorumd member replace --force' for this member");
  else
    judge(
        "the leader lacks writes that this member knows as committed, so its data directory may hold their only copy. "
        "To keep them, stop all members and run 'quorumd recover' on this one, which drops the others' later writes. "
        "To give them up, run 'quorumd member replace --force' for this member");
  has_diverged_ = true;
}

coro::task<void> replica_health::mark_diverged() {
  auto write = [&r = resources_] { return storage::mark_diverged(r.snapshots.files, r.data_dir, r.snapshots.group); };
  const storage::result<void> noted = co_await coro::run_on(resources_.snapshot_worker, turn_.loop, write);
  if (!noted) turn_.observer.corruption_marker_failed(noted.error().message());
}

void replica_health::maintain() {
  if (const bool lacks = resources_.wal.lacks_entries(); std::exchange(lacks_entries_, lacks) != lacks)
    turn_.observer.lacks_entries(lacks);
  const std::string objection = memory().objection();
  if (std::exchange(memory_has_space_, objection.empty()) != objection.empty()) turn_.observer.memory_full(objection);
  const bool accepting = resources_.wal.accepting_puts();
  if (std::exchange(disk_has_space_, accepting) != accepting)
    turn_.observer.space_changed(accepting, resources_.wal.space().message);
}

client::status_row replica_health::row() const {
  const wire::local_identity& self = resources_.self;
  const applier& state = machine_.state_to_change();
  const kv::store& store = state.store();
  const storage::wal_stats log = resources_.wal.stats();
  const coro::duration backlog = std::max<coro::duration>(log.backlog, resources_.reports.disk_wait());
  client::status_row r{.id = self.id,
                       .name = self.name,
                       .address = self.client_address,
                       .version = self.software,
                       .applied = store.applied(),
                       .revision = store.current(),
                       .keys = store.keys(),
                       .disk_bytes = log.disk_bytes,
                       .accepting = resources_.wal.accepting_puts(),
                       .store_bytes = store.stored_bytes(),
                       .history_bytes = store.history_bytes(),
                       .saved_bytes = store.savings().all_bytes(),
                       .settings = store.settings(),
                       .marks = machine_.queues().marks(),
                       .speaks = client::protocol_level,
                       .witness = state.is_witness(),
                       .keys_hash = state.is_witness() ? 0 : store.keys_hash(),
                       .compacted = store.compacted(),
                       .open = machine_.ready().holds() && !state.is_witness() && !store.accounts().enabled(),
                       .log_backlog_s = static_cast<std::uint32_t>(backlog / std::chrono::seconds(1))};
  r.group = resources_.snapshots.group;
  r.calendar_ms = turn_.loop.timers().the_clock().calendar_ms();
  r.archived_ms = turn_.stages.metrics().snapshots_sent.archived_unix_ms;
  r.memory_bytes = memory().heap().limit();
  r.stores_bytes = memory().stored_bytes();
  r.loading = memory().is_loading();
  r.memory_alarm = memory().objection();
  r.memory_short = memory().heap().is_short();
  r.history_yields = state.compacts_when_full();
  r.certificate_days = resources_.reports.certificate_days();
  r.corrupt = turn_.admitted.corrupt();
  r.lacks_entries = resources_.wal.lacks_entries();
  r.diverged = has_diverged_;
  r.reported = machine_.conditions().reported(turn_.loop.now());
  return r;
}

} // namespace quorumd::node
