#include "tests/sim/sites/lost_history.hpp"

#include "daemon/node/hotstuff/common_snapshot.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

void lost_history::strike() {
  const node_id leader = at.nodes.leader();
  if (awaited_ != act::none || !leader || !at.nodes.machine_of(leader).runs()) return;
  const bool is_single = at.nodes.ids().size() == 1;
  if (backup_.empty()) {
    // Clients attack the copies of a larger cluster, so those must never lose their marks.
    const auto lacks_mark = [this](const copied_prefix& c) { return &c.target == &at && !c.checker.mark(); };
    if (!is_single && std::ranges::any_of(copies_, lacks_mark)) return;
    if (at.nodes.the_node(leader).the_keyspace().store().current() != at.latest) return;
    back_up();
    if (random_.coin()) awaited_ = act::save;
  } else if (is_single && random_.below(3) == 0) {
    awaited_ = random_.below(3) == 0 ? act::recover : act::wipe;
  } else {
    awaited_ = disks_.empty() ? act::restore : act::put_back;
  }
}

void lost_history::swap() {
  if (backup_.empty() || awaited_ != act::none) return strike();
  awaited_ = disks_.empty() || random_.below(3) == 0 ? act::restore : act::put_back;
  sets_aside_ = random_.below(4) != 0;
}

lost_history::disks lost_history::copy_disks() const {
  disks all;
  for (const node_id id : at.nodes.ids()) all.push_back(at.nodes.disk(id).memory().copy());
  return all;
}

void lost_history::back_up() {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the cursor only pins the store, until this function returns
  auto& store = const_cast<kv::store&>(at.nodes.the_node(at.nodes.leader()).the_keyspace().store());
  testing::memory_files shelf;
  shelf.make_directory("/saved").value();
  const storage::snapshot_info info{cluster_id(1), group_id(1), node::plain_mark(store.applied().value(), 1), 0};
  const auto file = storage::snapshot_writer::create(shelf, "/saved", info).value();
  wire::byte_buffer block;
  for (node::state_blocks blocks(store, node::membership()); !blocks.done();) {
    blocks.next(block, 65'536);
    if (!block.bytes().empty()) file->append(block.bytes()).value();
  }
  backup_ = shelf.contents(file->finish().value().path);
  backup_at_ = {losses_, store.current()};
}

bool lost_history::after_step() {
  if (awaited_ == act::none) return false;
  const std::vector<node_id> ids = at.nodes.ids();
  for (const node_id id : ids) at.nodes.crash(id, false, 500ms, "an operator takes its disk");
  if (!std::ranges::all_of(ids, [this](node_id id) { return at.nodes.down(id); })) return false;
  const act how = std::exchange(awaited_, act::none);
  const place left{losses_, at.latest};
  disks aside = std::exchange(sets_aside_, false) || how == act::save ? copy_disks() : disks();
  if (how != act::save) go_back(how);
  if (!aside.empty()) {
    disks_ = std::move(aside);
    disks_at_ = left;
  }
  return how != act::save;
}

/// The same plan gives the same cluster id again.
void lost_history::restore() {
  const plan& p = at.nodes.the_plan();
  const bool bumps = random_.below(3) == 0;
  for (const node_id id : at.nodes.ids()) {
    testing::memory_files& disk = at.nodes.disk(id).memory();
    disk.make_directory("/saved").value();
    (void)disk.open("/saved/backup", storage::file_system::mode::create).value();
    disk.set_contents("/saved/backup", backup_);
    const node::restore_plan to{.data_dir = "/data",
                                .self = identity_of(p.nodes, id, p.first_host),
                                .state = {.as_of = {}, .raise = bumps ? 1000U : 0U},
                                .compact = bumps};
    if (const auto made = node::restore_snapshot(disk, entropy_, "/saved/backup", to, {}); !made)
      at.nodes.complain(made.error().message());
  }
}

void lost_history::go_back(act how) {
  constexpr std::array names{"", "", "gets an old disk", "is restored", "is recovered", "is wiped"};
  const std::vector<node_id> ids = at.nodes.ids();
  at.nodes.forget_history();
  for (std::size_t n = 0; n != ids.size(); ++n) {
    at.nodes.machine_of(ids[n]).tell(told::topic::fault, names[static_cast<std::size_t>(how)]);
    sim_disk& disk = at.nodes.disk(ids[n]);
    disk.calm();
    disk.set_capacity(UINT64_MAX);
    if (how != act::recover) disk.wipe();
    if (how == act::put_back) disk.memory().put_back(*disks_[n]);
  }
  if (how == act::recover) { // it loses nothing, so its links must go on
    const auto made = node::force_new_cluster(at.nodes.disk(ids[0]).memory(), entropy_, "/data", address_of(ids[0]));
    if (!made) at.nodes.complain(made.error().message());
    return;
  }
  ++at.nodes.counts()[counter::lost_sites];
  const place back = how == act::put_back ? disks_at_ : how == act::restore ? backup_at_ : place();
  ++losses_;
  at.latest = back.at;
  if (how == act::restore) restore();
  if (how == act::wipe) discard();
  for (copied_prefix& c : copies_) {
    if (&c.home == &at) c.checker.home_lost(back.losses, back.at, at.nodes.clock().now());
    if (&c.target == &at) c.checker.copy_lost();
  }
}

} // namespace quorumd::sim
