#include "tests/sim/sites/world.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr host_id first_client_host = 8;

plan plan_of_sites(prng p) {
  plan o;
  o.network.bytes_a_second = p.pick(std::array<std::size_t, 4>{0, 0, 16'000, 100'000});
  o.network.reset_on_heal_per_mille = 300;
  o.wal.segment_bytes = 524'288;
  o.wal.reserve_bytes = 65'536;
  o.group.slice_cost = p.pick(std::array<std::size_t, 2>{3, 256});
  o.visit_cost = p.pick(std::array<coro::duration, 2>{0us, 20us});
  return o;
}

} // namespace

std::vector<client::client_endpoint> location::endpoints() const {
  std::vector<client::client_endpoint> all;
  for (const machine* m : members) all.push_back({client_endpoint_of(node_id(m->host())), {}});
  return all;
}

sites_world::sites_world(std::uint64_t seed, bool print)
    : print_(print)
    , plan_(plan_of_sites(prng(seed).fork(1)))
    , clock_(seed, false, coro::duration::zero())
    , random_(prng(seed).fork(2))
    , fabric_(clock_, plan_.network) {
  clock_.set_visit_cost(plan_.visit_cost);
  add_location("centre", "config/", 3, {});
  link::options links{.line = {.centre = {.network = nullptr, .endpoints = locations_.front().endpoints()},
                               .own = {},
                               .check_every = sites_check_every,
                               .changes_max = random_.pick(std::array<std::size_t, 3>{3, 20, 3969}),
                               .bytes_max = random_.pick(std::array<std::size_t, 3>{1500, 8000, 1 << 20})},
                      .reads = {"config/"},
                      .writes = {}};
  for (const auto& [name, members] : {std::pair("a", 1U), std::pair("b", 3U)}) {
    links.writes = {std::string("site/") + name + "/"};
    add_location(name, links.writes.front(), members, links);
    copies_.push_back({locations_.front(), locations_.back(), copy_checker("config/")});
    copies_.push_back({locations_.back(), locations_.front(), copy_checker(links.writes.front())});
  }
  fabric_.set_neighbours([this](host_id a, host_id b) { return &location_of(a) == &location_of(b); });
  const climate kind = random_.pick(std::array{climate::calm, climate::bursts, climate::satellite, climate::radio});
  fabric_.set_weather(&weather_.emplace(weather_options{.kind = kind, .haste = 4}, machines_.size(), random_.fork(1)));
  note(std::string(climate_names[static_cast<std::size_t>(kind)]) + ", bytes a second " +
       std::to_string(plan_.network.bytes_a_second) + ", a transaction " + std::to_string(links.line.changes_max) +
       " changes and " + std::to_string(links.line.bytes_max) + " bytes");
  for (machine& m : machines_) m.boot();
}

sites_world::~sites_world() {
  for (machine& m : machines_) m.crash(true);
  while (!std::ranges::all_of(machines_, &machine::is_down)) {
    clock_.step(clock_.now() + 1s);
    for (machine& m : machines_) {
      m.crash(true);
      m.after_step();
    }
  }
}

void sites_world::add_location(const std::string& name, const std::string& prefix, std::uint64_t members,
                               link::options links) {
  location& l = locations_.emplace_back(location{name, prefix, first_client_host + locations_.size()});
  const std::uint64_t first = machines_.size() + 1;
  for (std::uint64_t n = first; n != first + members; ++n) {
    wire::local_identity self = identity_of(first + members - 1, node_id(n));
    self.members.erase(self.members.begin(), self.members.end() - static_cast<std::ptrdiff_t>(members));
    self.cluster = cluster_id(first);
    self.cluster_name = name;
    links.line.own.endpoints = {{client_endpoint_of(node_id(n)), {}}}; // there are no local sockets
    l.members.push_back(&machines_.emplace_back(clock_, fabric_, plan_, self, links, static_cast<listener&>(*this)));
  }
  set_calendar(l, std::chrono::years(55) + std::chrono::milliseconds(random_.below(7'200'000)));
}

location& sites_world::location_of(host_id h) {
  return *std::ranges::find_if(locations_, [h](const location& l) {
    return l.client_host == h || std::ranges::count(l.members, h, &machine::host) != 0;
  });
}

void sites_world::set_calendar(location& l, std::chrono::milliseconds to) {
  l.calendar_fell = l.calendar_fell || to < l.calendar;
  l.calendar = to;
  for (const machine* m : l.members) clock_.set_calendar(m->host(), to);
}

bool sites_world::until(const std::function<bool()>& condition, coro::duration at_most) {
  const coro::time_point limit = clock_.now() + at_most;
  while (complaint_.empty() && clock_.now() < limit) {
    if (condition()) return true;
    const coro::time_point next_look = std::min(limit, clock_.now() + 50ms);
    while (complaint_.empty() && clock_.step(next_look))
      for (machine& m : machines_) m.after_step();
  }
  return false;
}

void sites_world::note(const std::string& text) const {
  if (print_) std::printf("%9.3f  %s\n", std::chrono::duration<double>(clock_.elapsed()).count(), text.c_str());
}

void sites_world::complain(std::string what) {
  if (what.empty() || !complaint_.empty()) return;
  note("FAILED: " + what);
  complaint_ = std::move(what);
}

void sites_world::applied(machine& m) {
  location& l = location_of(m.host());
  if (m.store().current() <= l.latest) return;
  l.latest = m.store().current();
  for (copied_prefix& c : copies_) {
    if (&c.home == &l) c.checker.home_is(m.store(), clock_.now());
    if (&c.target == &l) complain(c.checker.copy_is(m.store()));
  }
  check_ages(m);
}

/// An age by the calendar is right only while nobody sets the calendar back.
void sites_world::check_ages(machine& m) {
  const location& l = location_of(m.host());
  for (const client::link_row& row : m.report().rows) {
    if (row.by_calendar && l.calendar_fell) continue;
    if (row.by_calendar && !row.age) complain("the mark of " + row.prefix + " has a time in the future");
    if (!row.age) continue;
    for (const copied_prefix& c : copies_)
      if (c.checker.prefix() == row.prefix && &(row.is_copy ? c.target : c.home) == &l)
        complain(c.checker.check_age(row.revision, *row.age, clock_.now()));
  }
}

void sites_world::check_ages() {
  for (machine& m : machines_)
    if (m.is_up()) check_ages(m);
}

void sites_world::mode_changed(machine& m, const std::string& prefix, client::link_mode now, const std::string& why) {
  const location& l = location_of(m.host());
  note(name_of(node_id(m.host())) + ": " + prefix + " is " + client::name_of(now) + ": " + why);
  if (why.find("refuses to read") != std::string::npos && why.find("revision") == std::string::npos)
    complain("a sound cluster has refused a link: " + why);
  if (now != client::link_mode::good) return;
  for (const copied_prefix& c : copies_) {
    if (c.checker.prefix() != prefix || (&c.home != &l && &c.target != &l)) continue;
    if (c.checker.mark() && c.checker.mark()->home_id.empty()) continue; // a link sees a reset only at its next write
    const revision marked = c.checker.mark() ? c.checker.mark()->revision : revision();
    const std::string stale = c.checker.check_age(marked, 3 * sites_check_every, clock_.now());
    if (!stale.empty()) complain("the mode is good too early: " + stale);
  }
}

bool sites_world::all_good() const {
  std::size_t good = 0;
  for (const machine& m : machines_) {
    const client::links_reply said = m.leads() ? m.report() : client::links_reply();
    if (said.runs)
      good += static_cast<std::size_t>(std::ranges::count(said.rows, client::link_mode::good, &client::link_row::mode));
  }
  return good == copies_.size();
}

} // namespace quorumd::sim
