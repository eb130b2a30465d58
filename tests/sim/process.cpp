#include "tests/sim/process.hpp"

#include "consensus/storage/reserve.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/marks/copy_report.hpp"
#include "tests/mutants/planted.hpp"
#include "tests/sim/early_rights.hpp"

#include <cstdlib>
#include <string_view>
#include <utility>

namespace quorumd::sim {
namespace {

constexpr std::uint16_t client_port = 2379;
constexpr std::uint16_t admin_port = 2378;
constexpr std::size_t handlers_at_the_end_max = 1'000'000;

prng draw(const scheduler& clock, node_id id, std::uint64_t start, std::uint64_t what) {
  return clock.random().fork(1000 + id.value()).fork(start).fork(what);
}

} // namespace

std::string name_of(node_id id) {
  return "n" + std::to_string(id.value());
}

std::string address_of(node_id id) {
  return name_of(id) + ":" + std::to_string(peer_port);
}

coro::endpoint client_endpoint_of(node_id id) {
  return {name_of(id), client_port};
}

coro::endpoint admin_endpoint_of(node_id id) {
  return {name_of(id), admin_port};
}

wire::local_identity identity_of(std::uint64_t nodes, node_id id, host_id first) {
  wire::local_identity self;
  self.cluster = cluster_id(76 + first);
  self.cluster_name = first == 1 ? "sim" : "sim" + std::to_string(first);
  self.id = id;
  self.name = name_of(id);
  self.client_address = coro::to_string(client_endpoint_of(id));
  self.software = "sim";
  for (std::uint64_t n = first; n < first + nodes; ++n)
    self.members.push_back({node_id(n), name_of(node_id(n)), address_of(node_id(n))});
  return self;
}

process::process(seams s, const plan& p, node_id id, std::uint64_t start, const node::introduction* told,
                 const edited_file* file)
    : seams_(s)
    , plan_(p)
    , id_(id)
    , start_(start)
    , told_(told)
    , file_(file)
    , identity_(identity_of(told == nullptr ? p.nodes : 0, id, p.first_host))
    , group_loop_(s.clock.make_loop(name_of(id) + " group", id.value()))
    , network_loop_(s.clock.make_loop(name_of(id) + " network", id.value()))
    , network_(s.network.attach(id.value()))
    , entropy_(draw(s.clock, id, start, 1))
    , log_worker_(s.clock, id.value(), p.log_worker_of(id), draw(s.clock, id, start, 2))
    , prepare_worker_(s.clock, id.value(), p.prepare_worker, draw(s.clock, id, start, 3))
    , snapshot_worker_(s.clock, id.value(), p.snapshot_worker, draw(s.clock, id, start, 4)) {
  snapshot_worker_.count([&disk = s.disk] { return disk.moved_bytes(); });
}

process::~process() {
  QUORUMD_INVARIANT(!started_ || ended_, "a simulated process is destroyed only after it ended");
  tasks_.reset();
  stop_.reset();
  links_.reset();
  port_.reset();
  node_.reset();
  seams_.clock.release(*group_loop_);
  seams_.clock.release(*network_loop_);
}

storage::result<void> process::open(node::peer_repair* repair) {
  node::node_options o;
  o.data_dir = "/data";
  o.self = identity_;
  if (told_ == nullptr && plan_.first_witness) o.self.members.back().witness = true;
  if (told_ != nullptr) o.joined = *told_;
  o.transport = plan_.transport;
  o.transport.listen = {name_of(id_), peer_port};
  o.wal = plan_.wal;
  o.group = plan_.group;
  o.group.routes = routes_;
  prng leases(draw(seams_.clock, id_, start_, 5));
  if (leases.per_mille(plan_.leases_per_mille)) o.group.raft.lease_ticks = plan_.lease_ticks;
  o.group.id_of = [](std::string_view name, log_index) { return node_id(std::strtoull(name.data() + 1, nullptr, 10)); };
  if (plan_.staggered) o.group.snapshots.stagger = id_.value();
  if (file_ != nullptr) file_->apply(o);
  for (extension* const e : extensions_) e->configure(o);
  o.ends_if_started_before = heeds_earlier_start_;
  o.hotstuff = charter_;
  if (charter_) o.self.members.clear();
  storage::make_start_room(seams_.disk.files(), o.data_dir, o.wal.start_room_bytes);
  auto opened = node::node::open(std::move(o),
                                 {.group_loop = *group_loop_,
                                  .network_loop = *network_loop_,
                                  .clock = seams_.clock.clock_of(id_.value()),
                                  .network = peers_ != nullptr ? *peers_ : *network_,
                                  .entropy = entropy_,
                                  .fatal = seams_.fatal,
                                  .files = seams_.disk.files(),
                                  .log_worker = log_worker_,
                                  .prepare_worker = prepare_worker_,
                                  .snapshot_worker = snapshot_worker_,
                                  .observer = seams_.observer,
                                  .peer_observer = seams_.peers,
                                  .further_loops = {network_loop_.get()},
                                  .reports = this},
                                 {}, repair);
  if (!opened) return opened.error();
  node_ = std::move(*opened);
  if (routes_) routes_file_.emplace(seams_.disk.files(), "/data", *routes_).load();
  return {};
}

void process::have_links(link::options o, link::observer& observer, bool run) {
  link_options_ = std::move(o);
  link_options_.line.centre.network = network_.get();
  link_options_.line.own = {.network = network_.get(), .endpoints = {{admin_endpoint_of(id_), {}}}};
  links_ =
      std::make_unique<link::links>(link::seams{.loop = *network_loop_, .entropy = entropy_, .observer = observer});
  run_links(run, false);
}

void process::run_links(bool yes, bool leads) {
  network_loop_->post([this, yes, leads] {
    links_->configure(yes ? link_options_ : link::options());
    links_->set_leading(leads);
  });
}

client::links_reply process::links() const {
  if (!links_) return {};
  link::moment now = link::moment_of(seams_.clock.clock_of(id_.value()), node_->self().boot);
  now.unix_ms = node_->the_keyspace().cluster().calendar(now.unix_ms).latest_ms;
  return links_->report(node_->the_keyspace().store(), now);
}

void process::start() {
  started_ = true;
  stop_ = std::make_unique<coro::event>(*network_loop_);
  tasks_ = std::make_unique<coro::task_group>(*network_loop_);
  network_loop_->post([this] { tasks_->spawn(live(this)); });
}

coro::task<void> process::live(process* p) {
  const auto listening = co_await p->node_->start();
  QUORUMD_INVARIANT(!listening.has_error(), "a simulated node can always listen");
  p->serve_clients();
  if (p->links_) p->links_->start();
  coro::task_group saving(*p->network_loop_);
  if (p->routes_file_) saving.spawn(p->routes_file_->run_saving(p->network_loop_.get(), &p->snapshot_worker_));
  co_await p->stop_->wait();
  saving.cancel();
  if (p->links_) co_await p->links_->stop();
  const coro::duration grace = p->grace_;
  co_await p->port_->stop_reading();
  co_await p->node_->stop(grace);
  co_await p->port_->stop(grace);
  co_await saving.join();
  p->ended_ = true;
}

void process::serve_clients() {
  if (planted(bug::decide_when_proposed)) faulty_host_ = std::make_unique<early_rights>(node_->the_group());
  node::keyspace_host& host = faulty_host_ ? *faulty_host_ : node_->the_group();
  api::client_port::options o = plan_.port;
  if (routes_) o.routes = routes_;
  o.session.open_if_lenient = &node_->the_group().auth(); // as in `quorumd etcd`
  for (extension* const e : extensions_) e->configure(o);
  port_ = std::make_unique<api::client_port>(
      *network_loop_, std::vector<coro::loop*>{group_loop_.get(), network_loop_.get()}, host, o, seams_.clients);
  port_->set_directory(node_->keyspaces());
  auto listening = network_->listen(*network_loop_, client_endpoint_of(id_));
  QUORUMD_INVARIANT(listening.has_value(), "a simulated node can always listen");
  port_->serve(std::move(*listening));
  port_->serve(network_->listen(*network_loop_, admin_endpoint_of(id_)).value(),
               [](const coro::credentials&) { return kv::admin_level::all; });
  for (extension* const e : extensions_) e->listen(id_, *port_, *network_, *network_loop_);
}

std::string process::why_port_holds() const {
  if (!port_) return {};
  if (port_->requests() == 0 && port_->watched_bytes() != 0)
    return name_of(id_) + "'s client port has " + std::to_string(port_->watched_bytes()) +
           " bytes for watches without a client";
  if (port_->requests() == 0 && port_->held_bytes() == 0) return {};
  return name_of(id_) + "'s client port has " + std::to_string(port_->requests()) + " requests and " +
         std::to_string(port_->held_bytes()) + " bytes under way without a client";
}

std::string process::why_node_holds() const {
  constexpr std::size_t heartbeats = 4096;
  const node::queue_depths d = node_->the_group().depths();
  const auto holds = [this](std::uint64_t n, const std::string& what) {
    return name_of(id_) + " still has " + std::to_string(n) + " " + what;
  };
  if (const std::uint64_t n = d.proposed + d.forwarded + d.waiting + d.reads; n != 0)
    return holds(n, "requests without a waiting client");
  if (d.reserved_bytes != 0) return holds(d.reserved_bytes, "bytes set aside for answers to other members");
  if (charter_) return {}; // its log and its streams never rest
  if (const std::size_t n = node_->the_raft().core().uncommitted_bytes(); n != 0)
    return holds(n, "bytes that are not committed");
  if (const std::size_t n = node_->the_raft().core().cached_bytes(); n > plan_.group.raft.cache_bytes_max)
    return holds(n, "bytes of its log in memory");
  if (const std::uint64_t n = node_->log().stats().queued_bytes; n != 0) return holds(n, "bytes to write");
  const std::size_t leases = node_->the_keyspace().store().leases().size();
  if (const std::size_t n = node_->the_keyspace().lease_times().looks(); n > leases)
    return holds(n, "times of leases in its queue, for " + std::to_string(leases) + " leases");
  const wire::transport& streams = node_->transport();
  for (const wire::member& m : node_->the_group().members())
    if (const std::size_t room = streams.room(m.id); room != 0 && room + heartbeats < plan_.transport.queue_pause_bytes)
      return holds(plan_.transport.queue_pause_bytes - room, "bytes to send");
  return {};
}

void process::stop(coro::duration grace) {
  grace_ = grace;
  network_loop_->post([this] { stop_->set(); });
}

bool process::abandon() {
  bool amid = false;
  for (sim_worker* const w : {&log_worker_, &prepare_worker_, &snapshot_worker_})
    if (w->abandon()) amid = true;
  if (started_) stop(coro::duration::zero());
  return amid;
}

void process::drain() {
  seams_.clock.drain(id_.value(), handlers_at_the_end_max);
}

} // namespace quorumd::sim
