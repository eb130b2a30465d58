#include "tests/sim/operator_acts.hpp"

#include "consensus/storage/log_reader.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "tests/sim/hotstuff/hotstuff_plan.hpp"
#include "tests/sim/keyspaces/keyspace_user.hpp"
#include "tests/sim/usage/channel.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {

/// Flips a bit in one of the last committed blocks, unless the damage would look like a torn write.
void damage_a_block(testing::memory_files& disk, prng& random) {
  std::vector<std::pair<std::string, std::size_t>> places;
  auto log = storage::log_reader::open(disk, "/data/wal", {}).value();
  for (const std::string& path : disk.paths()) {
    if (!path.starts_with("/data/wal/")) continue;
    const std::vector<std::byte> bytes = disk.contents(path);
    for (std::size_t at = 0; at + entry_header_bytes < bytes.size(); at += 8)
      if (const auto h = read_entry_header(std::span(bytes).subspan(at));
          h && h->kind == entry_kind::block && h->index + 8 > log.last(h->group))
        places.emplace_back(path, at + entry_header_bytes);
  }
  if (places.empty()) return;
  const auto& [path, at] = places[random.below(places.size())];
  const auto trial = disk.copy();
  trial->flip(path, at);
  auto damaged = storage::log_reader::open(*trial, "/data/wal", {});
  const auto count = damaged
                         ? damaged->visit(node::chain_group, {}, [](const entry&) { return storage::result<void>(); })
                         : damaged.error();
  if (count && *count != 0) disk.flip(path, at);
}

} // namespace

void operator_acts::run() {
  switch (plan_.act) {
  case operator_act::restore:
    return restore();
  case operator_act::recover:
    return recover();
  case operator_act::empty_directories:
    return empty_directories();
  case operator_act::damage_snapshots:
    return damage_snapshots();
  case operator_act::delete_keyspace:
    return delete_keyspace();
  case operator_act::remove_leader:
    return remove_leader();
  case operator_act::rebuild:
    return rebuild();
  case operator_act::none:
    return;
  }
}

coro::task<void> operator_acts::call(node_id at, std::string keyspace, client::client_body request) {
  client::client& c = host_.open(keyspace, admin_endpoint_of(at));
  const client::call_result answer = co_await c.call(std::move(request), host_.clock().now() + wait_most_ / 2);
  code_ = answer ? wire::request_errc::none : answer.error().code();
  error_ = answer ? "" : answer.error().message();
  if (const auto* status = answer ? std::get_if<client::status_reply>(&answer->reply.body) : nullptr)
    rows_ = status->rows;
  if (const auto* list = answer ? std::get_if<client::members_reply>(&answer->reply.body) : nullptr) members_ = *list;
  co_await host_.close(&c);
}

bool operator_acts::ask(node_id at, const std::string& keyspace, const client::client_body& request) {
  host_.spawn([&] { return call(at, keyspace, request); });
  return host_.finish("an operator's request") && error_.empty();
}

void operator_acts::insist(const std::string& keyspace, const client::client_body& request, node_id at) {
  const coro::time_point limit = host_.clock().now() + wait_most_;
  while (cluster_.wrong().empty() && !ask(at ? at : random_.pick(cluster_.with_data()), keyspace, request)) {
    if (host_.clock().now() > limit) complain("the cluster does not serve: " + error_);
    host_.wait(200ms);
  }
}

coro::task<void> operator_acts::save(node_id from) {
  for (int attempt = 0; attempt != 3; ++attempt) {
    const bool is_saved = co_await backups_.take(from);
    if (is_saved) co_return;
  }
  complain(name_of(from) + " gives no backup");
}

bool operator_acts::back_up(node_id from) {
  host_.spawn([&] { return save(from); });
  return host_.finish("an operator's backup");
}

bool operator_acts::take_down(const std::vector<node_id>& ids) {
  for (const node_id id : ids) cluster_.crash(id, false, 24h, "by the operator");
  if (!host_.until([&] { return std::ranges::all_of(ids, [this](node_id id) { return cluster_.down(id); }); },
                   wait_most_))
    complain("a process does not end");
  return cluster_.wrong().empty();
}

/// A few faults meet the work that the act has begun. Afterwards they are healed.
void operator_acts::disturb() {
  for (std::uint64_t left = random_.below(5); left != 0; --left) {
    const node_id who = draw_running(cluster_, random_);
    const coro::duration length = random_.between(coro::duration(1ms), plan_.election_timeout());
    switch (random_.below(4)) {
    case 0:
      cluster_.crash(who, random_.coin(), length, "during the operator's work");
      break;
    case 1:
      cluster_.crash_within_write(who, random_.between(1, 20), length);
      break;
    case 2:
      cluster_.fill_disk(who, length);
      break;
    default:
      cluster_.network().block(who.value(), random_.pick(cluster_.ids()).value());
    }
    host_.wait(random_.between(coro::duration(), plan_.election_timeout()));
  }
  cluster_.heal();
  host_.wait(1s);
  cluster_.calm();
}

/// The node's `default` has that revision with the keys, values and leases that the cluster had then.
void operator_acts::expect_state(node_id at, std::uint64_t as_of) {
  if (!cluster_.machine_of(at).runs()) return complain(name_of(at) + " does not start");
  const node::keyspace& space = cluster_.the_node(at).the_keyspace();
  if (space.is_witness()) return;
  std::map<std::string, seen_version> expected;
  for (std::size_t i = 0; i != history_.find({as_of + 1}); ++i) expected[history_[i].key] = history_[i].is;
  std::erase_if(expected, [](const auto& one) { return one.second.number == 0; });
  const std::string_view all("\0", 1);
  const auto counted =
      space.store().range({.key = all, .range_end = all, .revision = revision(as_of), .count_only = true});
  if (!counted || std::cmp_not_equal(counted->count, expected.size()))
    return complain(name_of(at) + " has other keys than revision " + std::to_string(as_of));
  for (const auto& [key, version] : expected) {
    const auto found = space.store().range({.key = key, .revision = revision(as_of)});
    if (found->kvs.empty() || change_of(kv::event{.kv = found->kvs.front()}).is != version)
      complain(name_of(at) + " has another value or lease for " + key);
  }
}

operator_acts::tenant_keys operator_acts::tenants_at(node_id id) {
  tenant_keys all;
  for (std::uint64_t n = 1; n <= plan_.load.keyspaces; ++n) {
    const std::string name = keyspace_name(n);
    insist(name, kv::command(kv::put{.key = "~", .value = "1"}), id);
    if (!cluster_.wrong().empty()) break;
    const kv::store& store = cluster_.the_node(id).keyspaces().find(name).value().host->the_keyspace().store();
    const auto found = store.range({.key = "!", .range_end = "~"});
    for (const kv::key_value_view& v : found->kvs) all[name].emplace_back(v.key, change_of(kv::event{.kv = v}).is);
  }
  return all;
}

void operator_acts::expect_tenants(node_id at, const tenant_keys& before) {
  if (tenants_at(at) != before) complain("a keyspace has other keys or values at " + name_of(at));
}

/// The founders start from a backup, often at an earlier revision, and sometimes once more from the same file.
void operator_acts::restore() {
  const tenant_keys tenants = tenants_at(cluster_.leader());
  if (!back_up(random_.pick(cluster_.with_data()))) return;
  testing::memory_files shelf;
  const node::snapshot_contents saved = node::examine_snapshot(shelf, backups_.copy_to(shelf), {}).value();
  for (std::uint64_t left = random_.between(1, 2); left != 0 && take_down(cluster_.ids()); --left) {
    const revision as_of(random_.below(4) == 0 ? 0
                                               : random_.between(std::max<std::uint64_t>(saved.compacted.value(), 1),
                                                                 saved.current.value()));
    const std::uint64_t raise = random_.below(2) * 1000;
    cluster_.forget_history();
    for (const node_id id : cluster_.ids()) {
      cluster_.expel(id, "it is restored");
      if (id.value() > plan_.nodes) continue;
      machine& m = cluster_.machine_of(id);
      node::restore_plan to{.data_dir = "/data", .self = identity_of(plan_.nodes, id), .state = {as_of, raise, true}};
      to.self.members.back().witness = plan_.first_witness;
      const auto restored =
          node::restore_snapshot(m.disk.memory(), entropy_, backups_.copy_to(m.disk.memory()), to, {});
      if (!restored) return complain(restored.error().message());
      m.outside = false;
      cluster_.come_back(id);
      expect_state(id, (as_of ? as_of : saved.current).value());
    }
    disturb();
    insist("", kv::command(kv::put{.key = "restored", .value = "1"}));
    expect_tenants(node_id(1), tenants);
  }
}

/// One voter becomes a cluster of its own, with all that it has applied.
void operator_acts::recover() {
  const node_id survivor = cluster_.leader();
  const tenant_keys tenants = tenants_at(survivor);
  const std::uint64_t applied = cluster_.the_node(survivor).the_keyspace().store().current().value();
  if (!take_down(cluster_.ids())) return;
  cluster_.forget_history();
  for (const node_id id : cluster_.ids())
    if (id != survivor) cluster_.expel(id, "it is lost");
  const auto made = node::force_new_cluster(cluster_.disk(survivor).memory(), entropy_, "/data", address_of(survivor));
  if (!made) return complain(made.error().message());
  cluster_.come_back(survivor);
  const auto has_replayed = [&] {
    return cluster_.up(survivor) && cluster_.the_node(survivor).the_keyspace().store().current().value() >= applied;
  };
  if (!host_.until(has_replayed, wait_most_)) return complain("the survivor has lost writes");
  expect_state(survivor, applied);
  insist("", kv::command(kv::put{.key = "recovered", .value = "1"}));
  expect_tenants(survivor, tenants);
  const node_id newcomer(survivor.value() % plan_.nodes + 1);
  if (newcomer == survivor) return;
  grow(survivor, newcomer);
  expect_tenants(newcomer, tenants);
}

/// An empty node joins, and must come to serve.
void operator_acts::grow(node_id leader, node_id newcomer) {
  const std::string name = name_of(newcomer);
  insist("", client::member_change{.action = client::member_action::add,
                                   .members = {{.name = name, .address = address_of(newcomer)}}});
  insist("", client::join_request{.name = name, .address = address_of(newcomer)}, leader);
  if (!cluster_.wrong().empty()) return;
  cluster_.add_listener(*this);
  cluster_.join(newcomer, node::introduction_from(members_));
  disturb();
  insist("", kv::command(kv::put{.key = "grown", .value = "1"}), newcomer);
}

void operator_acts::start_empty(node_id id) {
  cluster_.disk(id).wipe();
  cluster_.machine_of(id).durable = {};
  cluster_.machine_of(id).is_estranged = true;
  cluster_.come_back(id);
}

void operator_acts::configure(node::node_options& o) {
  o.self.cluster_name = members_.cluster_name;
  o.self.cluster = members_.cluster;
}

/// One founder after the other starts empty, with a new token. The old members must report it as refused, and must not
/// stop it.
void operator_acts::rebuild() {
  members_.cluster_name = "rebuilt";
  members_.cluster = cluster_id(4711);
  cluster_.add_listener(*this);
  const node_id last = cluster_.ids().back();
  for (const node_id id : cluster_.ids()) {
    if (!take_down({id})) return;
    start_empty(id);
    const auto is_refused = [id](const client::status_row& r) { return r.id == id && r.refused; };
    for (const coro::time_point limit = host_.clock().now() + wait_most_; id != last && cluster_.wrong().empty();) {
      host_.wait(random_.between(coro::duration(1ms), plan_.election_timeout()));
      if (!cluster_.up(id)) complain(name_of(id) + " does not run");
      if (ask(last, "", client::status_request{.all = true}) && std::ranges::any_of(rows_, is_refused)) break;
      if (host_.clock().now() > limit) complain("`status` does not say that " + name_of(id) + " is refused");
    }
  }
  insist("", kv::command(kv::put{.key = "rebuilt", .value = "1"}), cluster_.ids().front());
}

/// One or two founders start with empty directories and their old files, and may meet the others only later. Each must
/// stop, or both sides must report a split.
void operator_acts::empty_directories() {
  std::vector<node_id> kept = cluster_.ids();
  const node_id survivor = random_.pick(cluster_.with_data());
  std::vector<node_id> emptied;
  for (const std::size_t count = std::min<std::size_t>(random_.between(1, 2), kept.size() - 1);
       emptied.size() != count;)
    if (const node_id id = random_.pick(kept); id != survivor) std::erase(kept, emptied.emplace_back(id));
  if (!take_down(emptied)) return;
  for (const node_id id : emptied) {
    for (const node_id other : kept) cluster_.network().block(id.value(), other.value());
    start_empty(id);
  }
  if (random_.coin()) host_.wait(random_.between(coro::duration(), 5 * plan_.election_timeout()));
  cluster_.network().unblock_all();
  const auto reports_split = [this](node_id id) {
    return ask(id, "", client::status_request{.all = true}) &&
           std::ranges::any_of(rows_, [](const auto& r) { return !r.split.empty(); }) &&
           !health::verdict_of(rows_, name_of(id)).starts_with("healthy");
  };
  for (const node_id id : emptied)
    for (const coro::time_point limit = host_.clock().now() + wait_most_; cluster_.wrong().empty(); host_.wait(1s)) {
      if (!cluster_.up(id) || (reports_split(id) && reports_split(survivor))) break;
      if (host_.clock().now() > limit) complain(name_of(id) + " runs on, and `status` names no split");
    }
  expect_state(survivor, cluster_.the_node(survivor).the_keyspace().store().current().value());
}

/// A bit flips in each snapshot of an idle member. Its next backup must be whole.
void operator_acts::damage_snapshots() {
  const node_id member = random_.pick(cluster_.with_data());
  if (!back_up(member)) return;
  cluster_.machine_of(member).is_damaged = true;
  testing::memory_files& disk = cluster_.disk(member).memory();
  for (const std::string& path : disk.paths())
    if (path.ends_with(".snap")) disk.flip(path, random_.below(disk.contents(path).size()), std::byte{1});
  if (back_up(member) && plan_.charter) restart_damaged(member);
}

/// A HotStuff member starts with that damage, and then with a damaged block. Each time it must serve again with its
/// old key, and without a second vote in any round.
void operator_acts::restart_damaged(node_id member) {
  const std::string key = plan_.charter->on(member).prefix() + "repaired";
  const kv::command write = kv::put{.key = key, .value = "1"};
  for (const bool of_log : {false, true}) {
    if (!take_down({member})) return;
    const log_index reached =
        storage::log_reader::open(cluster_.disk(member).memory(), "/data/wal", {}).value().last(node::chain_group);
    if (of_log) damage_a_block(cluster_.disk(member).memory(), random_);
    cluster_.come_back(member);
    if (random_.coin()) {
      host_.wait(random_.between(coro::duration(), plan_.election_timeout()));
      cluster_.crash(member, false, 10ms, "during its repair");
    }
    const auto driver = [&] { return driver_of(cluster_.machine_of(member)); };
    if (host_.until([&] { return driver() != nullptr; }, wait_most_) &&
        driver()->book().height().value() < reached.value())
      complain(name_of(member) + " ends its repair with an older state");
    for (int n = 0; n != 4; ++n) insist("", write, member);
  }
}

void operator_acts::delete_keyspace() {
  static constexpr std::string_view secret = "a tenant's secret";
  client::keyspace_request r{.action = client::keyspace_action::create, .name = "brief", .settings = {.open = true}};
  insist("", r);
  insist(r.name, kv::command(kv::put{.key = "key", .value = secret}));
  r.action = client::keyspace_action::remove;
  insist("", r);
  disturb();
  const coro::time_point limit = host_.clock().now() + 5min;
  for (const node_id id : cluster_.members()) {
    const testing::memory_files& disk = cluster_.disk(id).memory();
    const auto holds_it = [&](const std::string& path) {
      const std::vector<std::byte> bytes = disk.contents(path);
      return std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()).contains(secret);
    };
    for (; cluster_.wrong().empty() && std::ranges::any_of(disk.paths(), holds_it); host_.wait(2s))
      if (host_.clock().now() > limit) complain("the keyspace's value stays on the disk of " + name_of(id));
  }
}

/// A calm cluster may refuse it, but must know the outcome.
void operator_acts::remove_leader() {
  const node_id leader = cluster_.leader();
  const client::member_change removal{.action = client::member_action::remove, .members = {{.name = name_of(leader)}}};
  had_effect_ = ask(leader, "", removal);
  if (code_ == wire::request_errc::unknown) complain(error_);
  insist("", kv::command(kv::put{.key = "removed", .value = "1"}));
}

} // namespace quorumd::sim
