#include "tests/sim/sites/sites.hpp"

#include "tests/sim/hotstuff/hotstuff_plan.hpp"
#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
constexpr host_id first_added_host = 12;
constexpr host_id hosts_a_cluster = 3;
constexpr host_id last_added_host = first_added_host + 2 * hosts_a_cluster - 1;

bool are_in_two_clusters(host_id a, host_id b) {
  const auto cluster_of = [](host_id h) { return h < first_added_host ? 0 : h / hosts_a_cluster; };
  return std::max(a, b) <= last_added_host && cluster_of(a) != cluster_of(b);
}
} // namespace

sites::sites(client_host& h, fault_script& script)
    : host_(h)
    , check_every_(1s + std::chrono::floor<std::chrono::seconds>(10 * main_.the_plan().log_worker.most +
                                                                 40 * main_.the_plan().network.delay_most))
    , pause_most_(random_.pick(std::array<coro::duration, 3>{1s, 3s, 10s}))
    , weather_({.kind = random_.pick(std::array{climate::calm, climate::bursts, climate::satellite, climate::radio}),
                .haste = 4},
               last_added_host, random_.fork(1))
    , wide_{are_in_two_clusters, &weather_, random_.pick(std::array<std::size_t, 4>{0, 0, 16'000, 100'000})} {
  main_.network().set_wide_area(wide_);
  const bool is_centre = main_.the_plan().charter || random_.coin();
  location& centre =
      locations_.emplace_back(is_centre ? main_ : add_cluster(3, script), "config/", link::options(), copies_);
  link::options links{.line = {.centre = {.network = nullptr, .endpoints = centre.endpoints()},
                               .own = {},
                               .check_every = check_every_,
                               .changes_max = random_.pick(std::array<std::size_t, 3>{3, 20, 3969}),
                               .bytes_max = random_.pick(std::array<std::size_t, 3>{1500, 8000, 1 << 20})},
                      .reads = {centre.prefix},
                      .writes = {}};
  const auto add_site = [&](cluster& c, const std::string& prefix) {
    links.writes = {prefix};
    location& site = locations_.emplace_back(c, prefix, links, copies_);
    copies_.push_back({centre, site, copy_checker(centre.prefix)});
    copies_.push_back({site, centre, copy_checker(prefix)});
  };
  add_site(add_cluster(1, script), "site/a/");
  if (!is_centre) add_site(main_, "site/b/");
  for (location& l : locations_) clients_.emplace_back(h, l, copies_, random_.fork(10 + clients_.size()));
  for (location& l : locations_)
    if (&l.nodes != &main_ && random_.below(4) != 0)
      losses_.emplace_back(l, copies_, random_.fork(20 + losses_.size()));
}

cluster& sites::add_cluster(std::uint64_t nodes, fault_script& script) {
  const host_id first = first_added_host + added_.size() * hosts_a_cluster;
  return added_.emplace_back(main_, added_cluster::shape{first, nodes, 4 * pause_most_}, script).nodes();
}

void sites::start(coro::time_point until) {
  for (added_cluster& c : added_) c.start();
  limit_copies(main_.the_plan().copy_limit_bytes);
  start_clients(until);
  strike();
  clock_.at(until, [this] { heal(); });
}

void sites::start_clients(coro::time_point until) {
  for (site_clients& c : clients_) host_.spawn([&] { return c.work(until); });
}

void sites::limit_copies(std::uint64_t bytes) {
  if (main_.the_plan().copy_limit_bytes == 0) return;
  for (site_clients& c : clients_) host_.spawn([&] { return c.limit_copies(bytes); });
}

void sites::after_step() {
  for (added_cluster& c : added_) c.after_step();
  for (lost_history& l : losses_)
    if (l.after_step() && !is_healed_) after_loss(l.at);
  if (clock_.now() < look_again_) return;
  look_again_ = clock_.now() + 100ms;
  for (location& l : locations_) l.check_ages();
}

void sites::strike() {
  if (is_healed_) return;
  clock_.after(random_.between(coro::duration(100ms), pause_most_), [this] { strike(); });
  const location& site = locations_[random_.between(1, locations_.size() - 1)];
  const std::uint64_t drawn = random_.below(10);
  if (drawn < 3) return cut_off(site, random_.between(coro::duration(200ms), coro::duration(8s)));
  if (drawn < 5) return cut_off(site, 0s);
  if (drawn < 9) {
    for (lost_history& l : losses_)
      if (random_.below(2) == 0) l.strike();
    return;
  }
  locations_[random_.below(locations_.size())].move_calendar(std::chrono::milliseconds(random_.below(180'000)) - 60s);
}

/// Without a length, it resets the connections.
void sites::cut_off(const location& site, coro::duration length) {
  host_.note(site.prefix + " loses the centre for " + std::to_string(length / 1ms) + " ms");
  fabric& net = main_.network();
  const auto block = [&](node_id from, node_id to) {
    if (length == 0s) return net.hang_up(from.value(), to.value());
    net.block(from.value(), to.value());
    clock_.after(length, [&net, from, to] { net.unblock(from.value(), to.value()); });
  };
  const std::uint64_t ways = random_.below(4);
  for (const node_id a : site.nodes.ids())
    for (const node_id b : locations_.front().nodes.ids()) {
      if (ways != 0) block(a, b);
      if (ways != 1) block(b, a);
    }
}

site_clients& sites::clients_of(const location& l) {
  return clients_[static_cast<std::size_t>(std::ranges::find(locations_, l.prefix, &location::prefix) -
                                           locations_.begin())];
}

/// The cluster often works on unseen. Its operator may accept the loss meanwhile, which must not cover the next one.
void sites::after_loss(const location& l) {
  for (std::size_t n = 1; n != locations_.size(); ++n)
    if ((&l == &locations_[n] || &l == &locations_.front()) && random_.coin()) cut_off(locations_[n], 10s);
  if (random_.below(3) == 0) host_.spawn([&] { return clients_of(l).accept_losses(); });
}

void sites::heal() {
  is_healed_ = true;
  wide_.weather = nullptr;
  main_.network().set_wide_area(wide_);
  for (added_cluster& c : added_) c.heal();
}

void sites::settle() {
  limit_copies(0); // each time, because an old disk brings its limits back
  for (const copied_prefix& c : copies_) {
    const auto lacks_proof = [&c] {
      const node_id leader = c.home.nodes.leader();
      return leader && c.checker.has_lost_its_proof(c.home.nodes.the_node(leader).the_keyspace().store());
    };
    if (!c.checker.may_stop() && !lacks_proof()) continue;
    host_.wait(8 * check_every_); // the link gets its chance to follow the wrong source
    // The checker sees the mark on an old disk only with the next revision, which may wait for the end of a cut.
    (void)host_.until([&] { return c.checker.mark().has_value(); }, 10s + 20 * check_every_);
    if (!c.checker.needs_operator() && !lacks_proof()) continue;
    const bool at_home = random_.coin();
    // After a clock was set back, a link trusts only an acceptance that it sees arrive. So the cuts must end first.
    if (at_home && (c.home.has_calendar_fallen() || c.target.has_calendar_fallen()))
      host_.wait(10s + 20 * check_every_);
    host_.spawn(
        [&] { return at_home ? clients_of(c.home).accept_losses() : clients_of(c.target).reset(c.checker.prefix()); });
  }
  host_.finish("the reset of a copy");
  expect_convergence();
}

/// During the faults, links rarely copy anything between a backup and its restore. Here they do, twice, because the
/// second restore of a file keeps the cluster's id.
void sites::lose_copied_writes(lost_history& l) {
  const auto write_past = [&](revision passed) {
    host_.wait(2s);
    host_.spawn([&] { return clients_of(l.at).write_past(passed); });
    host_.finish("writes at a source");
  };
  l.discard();
  l.strike();
  for (int round = 0; round != 2 && main_.wrong().empty(); ++round) {
    write_past({});
    expect_convergence();
    const revision reached = l.at.latest;
    l.strike();
    host_.wait(100ms);
    after_loss(l.at);
    write_past(reached);
    settle();
  }
}

/// A random walk between the histories of a cluster, with acceptances that links may never see.
void sites::wander(lost_history& l) {
  for (int round = 0; round != 5 && main_.wrong().empty(); ++round) {
    host_.wait(2s);
    host_.spawn([&] { return clients_of(l.at).write_past({}); });
    host_.finish("writes at a source");
    host_.wait(2 * check_every_);
    if (random_.coin()) host_.spawn([&] { return clients_of(l.at).accept_losses(); });
    host_.finish("an acceptance");
    if (random_.below(8) == 0) l.discard();
    if (random_.below(4) == 0)
      l.strike();
    else
      l.swap();
    host_.wait(100ms);
    after_loss(l.at);
    if (random_.below(4) != 0) settle();
  }
  settle();
}

void sites::finish() {
  settle();
  if (!losses_.empty() && random_.below(3) == 0) lose_copied_writes(losses_[random_.below(losses_.size())]);
  if (!losses_.empty() && random_.below(3) == 0) wander(losses_[random_.below(losses_.size())]);
  const auto are_good = [this] {
    std::size_t good = 0;
    for (const location& l : locations_) good += l.good_links();
    return good == copies_.size();
  };
  // Distant members and slow disks, which get rarer checks, delay answers so much that `strained` is true. So does
  // a liar that leads again and again, as it may below level 9.
  const hotstuff_plan* const charter = main_.the_plan().charter.get();
  const bool liar_returns = charter != nullptr && charter->last().level == ledger::first_level &&
                            std::ranges::any_of(charter->members, &member_plan::lies);
  if (check_every_ <= 3s && !liar_returns && !host_.until(are_good, 120 * check_every_))
    main_.complain("the links are not good long after they converged");
  expect_rest(clock_.now());
  expect_reports();
  for (location& l : locations_) l.run_links(false);
}

/// A lasting cut may also leave the site's leader without the centre. Then another member must run the links.
void sites::resume() {
  const node_id leader = main_.leader();
  const bool cuts = main_.the_plan().lasting == lasting_fault::cut_link && &locations_.back().nodes == &main_ &&
                    leader && main_.with_data().size() >= 3;
  if (cuts) {
    host_.note("from now on, " + name_of(leader) + " cannot reach the centre");
    for (const node_id other : locations_.front().nodes.ids()) main_.network().block(leader.value(), other.value());
  }
  for (location& l : locations_) l.run_links(true);
  start_clients(clock_.now() + 3s);
  host_.wait(3s);
  expect_convergence();
}

void sites::expect_reports() {
  cluster& centre = locations_.front().nodes;
  const auto is_linked = [](const client::site_row& s) { return s.mode != client::link_mode::cut_off && s.read_age; };
  const auto knows_all = [&](node_id id) {
    return centre.up(id) &&
           std::ranges::count_if(centre.the_process(id).links().sites, is_linked) == std::ssize(locations_) - 1;
  };
  if (!host_.until([&] { return std::ranges::any_of(centre.trusted(), knows_all); }, 60 * check_every_))
    main_.complain("the centre lacks the report of a site");
}

/// A link may copy only three keys with each commit, and a commit needs up to two syncs.
void sites::expect_convergence() {
  const coro::time_point limit = clock_.now() + 120 * (check_every_ + 4 * main_.the_plan().lasting_sync());
  for (const copied_prefix& c : copies_) {
    if (!host_.until([&] { return !c.checker.may_stop() && c.checker.has_converged(); }, limit - clock_.now()))
      return main_.complain("the copy of " + c.checker.prefix() + " at " + c.target.prefix + " does not converge");
    ++main_.counts()[counter::converged_copies];
  }
}

/// Each check writes one mark, and a link that turns strained checks twice as often.
void sites::expect_rest(coro::time_point began) {
  constexpr std::uint64_t checks = 5;
  const change_history& centre = locations_.front().nodes.changes().history();
  std::size_t next = centre.size();
  const bool has_extra_links = std::ranges::any_of(locations_, &location::has_lingering_links);
  host_.wait(checks * check_every_);
  std::uint64_t puts = 0;
  for (; next != centre.size(); ++next) puts += centre[next].key.contains("site/") ? 1 : 0;
  if (puts <= (locations_.size() - 1) * (checks * 2 + 4)) return;
  if (has_extra_links && clock_.now() < began + 30s + checks * check_every_) return expect_rest(began);
  main_.complain("idle links wrote " + std::to_string(puts) + " keys at the centre in five checks");
}

void sites::shut_down() {
  is_healed_ = true;
  for (added_cluster& c : added_) c.stop_faults();
  for (added_cluster& c : added_) c.nodes().shut_down();
  main_.network().set_wide_area({});
}

} // namespace quorumd::sim
