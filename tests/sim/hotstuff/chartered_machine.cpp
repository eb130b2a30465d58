#include "tests/sim/hotstuff/chartered_machine.hpp"

#include "consensus/types/invariant.hpp"

namespace quorumd::sim {

/// The parts that one start creates.
struct chartered_machine::life {
  life(hotstuff_stage& s, const member_plan& m, const prng& p)
      : clock(s.clock)
      , group_loop(clock.make_loop(m.name() + " group", m.host))
      , network_loop(clock.make_loop(m.name() + " network", m.host))
      , entropy(p.fork(1))
      , log_worker(clock, m.host, s.plan.disk, p.fork(2))
      , prepare_worker(clock, m.host, s.plan.disk, p.fork(3))
      , snapshot_worker(clock, m.host, s.plan.disk, p.fork(4)) {}
  ~life() {
    port.reset();
    member.reset();
    clock.release(*group_loop);
    clock.release(*network_loop);
  }

  scheduler& clock;
  std::unique_ptr<coro::loop> group_loop;
  std::unique_ptr<coro::loop> network_loop;
  sim_entropy entropy;
  sim_worker log_worker;
  sim_worker prepare_worker;
  sim_worker snapshot_worker;
  std::unique_ptr<node::node> member;
  std::unique_ptr<api::client_port> port;
  coro::event stop{*network_loop};
  coro::task_group tasks{*network_loop};
  bool ended = false;
};

chartered_machine::chartered_machine(hotstuff_stage& s, const member_plan& m)
    : stage_(s)
    , member_(m)
    , charter_(m.joins ? &*s.plan.next : &s.plan.first)
    , disk_(s.clock, m.host, s.clock.random().fork(500 + m.host))
    , network_(s.network.attach(m.host))
    , peers_(network_.get()) {
  const auto written = storage::write_new_key(disk_.files(), "/data", "the node gets its key from the plan");
  QUORUMD_INVARIANT(written.has_value(), "an empty disk takes a key");
}

chartered_machine::~chartered_machine() = default;

node::node& chartered_machine::the_node() const {
  return *life_->member;
}

const node::core_driver* chartered_machine::driver() const {
  const node::core_driver* const d = is_up() && life_->member ? &the_node().the_hotstuff().driver() : nullptr;
  return d != nullptr && d->core() != nullptr ? d : nullptr;
}

void chartered_machine::boot() {
  if (!is_down()) return;
  crashed_ = loses_power_ = false;
  stage_.found.note(member_.name() + " starts");
  stage_.network.boot(member_.host);
  life_ = std::make_unique<life>(stage_, member_, stage_.clock.random().fork(1000 + member_.host).fork(++starts_));
  node::node_options o;
  o.data_dir = "/data";
  o.self.name = member_.name();
  o.self.client_address = member_.name() + ":2379";
  o.self.software = "sim";
  o.transport.listen = {member_.name(), 2380};
  o.wal.segment_bytes = 524'288;
  o.wal.reserve_bytes = 65'536;
  o.hotstuff = {*charter_, stage_.votes.keys_for(member_, starts_), member_.listed.key, stage_.plan.timeout};
  auto opened = node::node::open(std::move(o), {.group_loop = *life_->group_loop,
                                                .network_loop = *life_->network_loop,
                                                .clock = stage_.clock.clock_of(member_.host),
                                                .network = *peers_,
                                                .entropy = life_->entropy,
                                                .fatal = *this,
                                                .files = disk_.files(),
                                                .log_worker = life_->log_worker,
                                                .prepare_worker = life_->prepare_worker,
                                                .snapshot_worker = life_->snapshot_worker,
                                                .observer = *this,
                                                .peer_observer = *this});
  if (!opened) {
    life_.reset();
    return complain("cannot start: " + opened.error().message());
  }
  life_->member = std::move(*opened);
  life_->network_loop->post([this] { life_->tasks.spawn(live(this)); });
}

coro::task<void> chartered_machine::live(chartered_machine* m) {
  life& l = *m->life_;
  const auto started = co_await l.member->start();
  auto listening = m->network_->listen(*l.network_loop, {m->member_.name(), 2379});
  QUORUMD_INVARIANT(started.has_value() && listening.has_value(), "a simulated node can always listen");
  api::observer& clients = *m;
  l.port = std::make_unique<api::client_port>(*l.network_loop, std::vector{l.group_loop.get(), l.network_loop.get()},
                                              *l.member, api::client_port::options(), clients);
  l.port->serve(std::move(*listening));
  co_await l.stop.wait();
  co_await l.port->stop_reading();
  co_await l.member->stop({});
  co_await l.port->stop({});
  l.ended = true;
}

void chartered_machine::crash(bool quietly) {
  if (!is_up()) return;
  stage_.found.note(member_.name() + " crashes");
  crashed_ = true;
  disk_.freeze();
  stage_.network.crash(member_.host, quietly);
  stage_.clock.pause(member_.host, false);
  for (sim_worker* const w : {&life_->log_worker, &life_->prepare_worker, &life_->snapshot_worker}) (void)w->abandon();
  life_->network_loop->post([this] { life_->stop.set(); });
}

void chartered_machine::crash_in(std::uint64_t effects) {
  if (is_up()) disk_.freeze_after(effects, [this] { loses_power_ = true; });
}

void chartered_machine::after_step() {
  if (loses_power_) crash(starts_ % 2 == 0);
  if (is_up() && !member_.lies && stage_.clock.last_owner() == member_.host)
    stage_.states.look_at(member_, the_node().the_hotstuff());
  if (!crashed_ || !life_ || !life_->ended) return;
  stage_.clock.drain(member_.host, 1'000'000);
  life_.reset();
  disk_.recover();
}

void chartered_machine::complain(const std::string& what) {
  if (crashed_ || loses_power_) return;
  if (member_.lies) return stage_.found.note(member_.name() + " " + what);
  stage_.found.complain(member_.name() + " " + what);
}

void chartered_machine::complain_about(node_id other, const std::string& why) {
  if (stage_.plan.is_correct(other)) return complain("refuses " + stage_.plan.find(other)->name() + ": " + why);
  stage_.found.note(member_.name() + " refuses the liar: " + why);
}

void chartered_machine::on_handshake_refused(node_id id, const std::string&, const std::string& why) {
  const member_plan* const other = stage_.plan.find(id);
  if (other != nullptr && !other->joins && !other->leaves) complain_about(id, why);
}

void chartered_machine::entry_applied(const entry& e, const kv::store&) {
  if (member_.lies || !life_->member) return;
  const kv::store& store = the_node().the_keyspace().store();
  if (stage_.states.applied(member_, e, store)) stage_.record.applied(e, store);
}

void chartered_machine::snapshot_installed(log_index at) {
  stage_.found.note(member_.name() + " installs the snapshot of block " + std::to_string(at.value()));
}

} // namespace quorumd::sim
