#include "tests/sim/nemesis.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {

std::string name_of_host(host_id h) {
  return h < host_of_line(0) ? name_of(node_id(h)) : "line " + std::to_string(h - host_of_line(0));
}

} // namespace

nemesis::nemesis(scheduler& s, cluster& c, const plan& p, fault_script& f, counters& n)
    : clock_(s)
    , cluster_(c)
    , plan_(p)
    , script_(f)
    , counters_(n)
    , random_(sequence(5))
    , lines_{fault_kind::line, p.load.hosts() != 0 ? p.line_pause_most : coro::duration(), sequence(11)}
    , bits_{fault_kind::garble, p.garble_pause_most, sequence(12)}
    , clocks_{fault_kind::clock, p.clock_pause_most, sequence(13)}
    , holds_{fault_kind::hold, p.hold_pause_most, sequence(14)} {}

void nemesis::start() {
  if (!script_.repeats()) {
    next();
    next_of(lines_);
    next_of(bits_);
    next_of(clocks_);
    next_of(holds_);
    return;
  }
  for (const fault& f : script_.earlier()) {
    if (f.kind == fault_kind::change || f.first_host != plan_.first_host) continue;
    if (f.kind == fault_kind::slow_candidate && f.number != 0) {
      if (!script_.leaves_out(f)) candidates_.push_back(f);
      continue;
    }
    clock_.at(f.due, [this, &f] { // also for a fault that is left out, so that time stops at the same moments
      if (!stopped_ && f.number != 0 && !script_.leaves_out(f)) perform(f);
    });
  }
}

void nemesis::next() {
  const coro::time_point due = clock_.now() + random_.between(coro::duration(20ms), plan_.fault_pause_most);
  clock_.at(due, [this, due] {
    if (came_too_late(due)) return;
    happens(draw_kind(), due);
    next();
  });
}

void nemesis::next_of(series& s) {
  if (s.pause_most == coro::duration::zero()) return;
  const coro::time_point due = clock_.now() + s.random.between(coro::duration(20ms), s.pause_most);
  clock_.at(due, [this, due, &s] {
    if (came_too_late(due)) return;
    const prng others = std::exchange(random_, s.random);
    happens(s.kind, due);
    s.random = std::exchange(random_, others);
    next_of(s);
  });
}

/// Whether the faults have ended.
bool nemesis::came_too_late(coro::time_point due) {
  if (stopped_) (void)script_.turn({.due = due, .first_host = plan_.first_host});
  return stopped_;
}

/// Reports a new fault. It was due now, or during the current handler.
void nemesis::happens(fault_kind k, coro::time_point due, node_id who, std::uint64_t staying) {
  perform(script_.drawn(
      {.kind = k, .due = due, .random = random_, .who = who, .staying = staying, .first_host = plan_.first_host}));
}

node_id nemesis::victim() {
  const node_id leads = cluster_.leader();
  if (leads && random_.coin()) return leads;
  const auto ids = cluster_.ids();
  return ids[random_.below(ids.size())];
}

node_id nemesis::other_than(node_id id) {
  const auto ids = cluster_.ids();
  for (;;) {
    const node_id other = ids[random_.below(ids.size())];
    if (other != id || ids.size() == 1) return other;
  }
}

coro::duration nemesis::down_time() {
  return random_.between(coro::duration(5ms), plan_.down_most);
}

fault_kind nemesis::draw_kind() {
  const fault_weights& w = plan_.faults;
  std::uint64_t at = random_.below(w.sum());
  std::uint8_t kind = 0;
  for (const std::uint64_t weight : {w.crash, w.crash_within_write, w.crash_all, w.stop, w.partition, w.one_way, w.cut,
                                     w.pause, w.slow_disk, w.full_disk, w.failing_sync}) {
    if (at < weight) break;
    at -= weight;
    ++kind;
  }
  return static_cast<fault_kind>(kind);
}

void nemesis::perform(const fault& f) {
  random_ = f.random;
  clock_.trace().set_because_of(f.number);
  const auto ids = cluster_.ids();
  const bool known = std::ranges::contains(ids, f.who);
  if (f.kind == fault_kind::split) {
    std::vector<node_id> staying;
    for (const node_id id : ids)
      if ((f.staying >> id.value() & 1U) != 0) staying.push_back(id);
    split(staying);
  } else if (f.kind == fault_kind::slow_candidate) {
    if (known) cluster_.slow_disk(f.who, 50ms);
  } else if (f.kind == fault_kind::crash_candidate) {
    const bool quietly = known && random_.coin();
    if (known)
      cluster_.crash(f.who, quietly, random_.between(coro::duration(1ms), coro::duration(100ms)), "new in its role");
  } else if (f.kind == fault_kind::line) {
    break_line();
  } else if (f.kind == fault_kind::garble) {
    garble();
  } else if (f.kind == fault_kind::clock) {
    set_clock();
  } else if (f.kind == fault_kind::hold) {
    hold_up();
  } else {
    strike(f.kind);
  }
  clock_.trace().set_because_of(0);
}

void nemesis::strike(fault_kind k) {
  const node_id who = victim();
  switch (k) {
  case fault_kind::crash:
    cluster_.crash(who, random_.coin(), down_time(), "by chance");
    break;
  case fault_kind::crash_within_write:
    cluster_.crash_within_write(who, random_.between(1, 12), down_time());
    break;
  case fault_kind::crash_all:
    for (const node_id id : cluster_.ids()) cluster_.crash(id, true, down_time(), "with all others");
    break;
  case fault_kind::stop:
    cluster_.stop(who, random_.between(coro::duration(0ms), coro::duration(1s)), down_time());
    break;
  case fault_kind::partition:
    partition();
    break;
  case fault_kind::one_way:
    one_way();
    break;
  case fault_kind::cut: {
    ++counters_[counter::cut_streams];
    const node_id other = other_than(who);
    clock_.trace().tell(clock_.now(), told::moment(told::topic::link, "the streams between " + name_of(who) + " and " +
                                                                          name_of(other) + " are cut"));
    cluster_.network().cut(who.value(), other.value());
    break;
  }
  case fault_kind::pause:
    cluster_.pause(who, random_.between(coro::duration(5ms), coro::duration(1200ms)));
    break;
  case fault_kind::slow_disk:
    cluster_.slow_disk(who, down_time());
    break;
  case fault_kind::full_disk:
    cluster_.fill_disk(who, down_time());
    break;
  default:
    cluster_.fail_sync(who, random_.between(1, 6));
    break;
  }
}

/// Cuts off one node, which the others may notice at once; or cuts the connection between two nodes that the others
/// still hear; or splits the cluster into parts of any size.
void nemesis::partition() {
  const node_id alone = victim();
  const std::uint64_t way = random_.below(3);
  std::vector<link> cut;
  if (way == 0) {
    cut = {{alone.value(), other_than(alone).value()}};
  } else {
    std::vector<node_id> here{alone};
    for (const node_id id : cluster_.ids())
      if (id != alone && way != 1 && random_.coin()) here.push_back(id);
    if (way == 1 && random_.coin())
      for (const node_id id : cluster_.ids()) cluster_.network().cut(alone.value(), id.value());
    return split(here);
  }
  for (std::size_t i = cut.size(); i-- != 0;) cut.emplace_back(cut[i].second, cut[i].first);
  ++counters_[counter::partitions];
  block_for_a_while(std::move(cut));
}

/// Messages from one node, or to one node, are lost. This concerns one other node or all.
void nemesis::one_way() {
  const node_id who = victim();
  const bool outwards = random_.coin();
  const node_id only = random_.coin() ? other_than(who) : node_id();
  std::vector<link> cut;
  for (const node_id id : cluster_.ids()) {
    if (id == who || (only && id != only)) continue;
    cut.push_back(outwards ? link(who.value(), id.value()) : link(id.value(), who.value()));
  }
  ++counters_[counter::partitions];
  block_for_a_while(std::move(cut));
}

/// Breaks a client's connection, or blocks one direction between the client and one or all nodes.
void nemesis::break_line() {
  if (plan_.load.hosts() == 0) return;
  ++counters_[counter::broken_lines];
  const host_id line = host_of_line(random_.below(plan_.load.hosts()));
  const auto ids = cluster_.ids();
  const node_id only = random_.coin() ? ids[random_.below(ids.size())] : node_id();
  const std::uint64_t way = random_.below(4);
  std::vector<link> blocked;
  for (const node_id id : ids) {
    if (only && id != only) continue;
    if (way == 0) cluster_.network().hang_up(line, id.value());
    if (way == 1 || way == 2) blocked.emplace_back(line, id.value());
    if (way == 1 || way == 3) blocked.emplace_back(id.value(), line);
  }
  if (way != 0) return block_for_a_while(std::move(blocked));
  clock_.trace().tell(clock_.now(),
                      told::moment(told::topic::link, "the connections of " + name_of_host(line) + " to " +
                                                          (only ? name_of(only) : "all") + " are cut"));
}

void nemesis::garble() {
  const node_id from = victim();
  const node_id to = other_than(from);
  clock_.trace().tell(clock_.now(), told::moment(told::topic::link,
                                                 "a bit is to flip between " + name_of(from) + " and " + name_of(to)));
  cluster_.network().garble(from.value(), to.value(), random_.next());
}

/// Stops a node's clock while its machine works; or lets the machine sleep; or only advances the clock as after a
/// sleep. After a stopped clock is right again, a lease that was renewed meanwhile ends too early. So such runs check
/// neither leases nor the age of answers.
void nemesis::set_clock() {
  const node_id who = victim();
  if (plan_.charter && random_.coin()) return clock_.set_calendar(who.value(), plan_.charter->draw_calendar(random_));
  if (plan_.machines_sleep && random_.coin())
    return cluster_.sleep(who, random_.between(coro::duration(5ms), coro::duration(2s)));
  if (random_.coin() && plan_.load.leases == 0 && plan_.load.keyspaces == 0 && plan_.load.max_age == 0ms &&
      !plan_.links && !plan_.locks)
    cluster_.stop_clock(who, random_.between(coro::duration(5ms), coro::duration(2s)));
  else
    cluster_.jump_clock(who, random_.between(coro::duration(1ms), coro::duration(1h)));
}

/// Pauses a thread of any node, or of a follower without which the leader has no majority. In the second case the
/// leader is cut off before the thread continues, and relies on the follower's last promise.
void nemesis::hold_up() {
  const coro::duration length = random_.between(coro::duration(5ms), coro::duration(250ms));
  const node_id leader = cluster_.leader();
  std::vector<node_id> others = cluster_.members();
  std::erase(others, leader);
  if (!leader || others.size() < 2 || random_.below(3) == 0) return cluster_.hold_up(victim(), length);
  const node_id held = others[random_.below(others.size())];
  std::erase(others, held);
  const coro::duration alone = plan_.election_timeout(); // until the other followers' promises have ended
  const coro::duration away = random_.between(coro::duration(300ms), coro::duration(1500ms));
  std::vector<link> first;
  for (std::size_t i = 0; i < (others.size() + 1) / 2; ++i) {
    first.emplace_back(leader.value(), others[i].value());
    first.emplace_back(others[i].value(), leader.value());
  }
  block(std::move(first), alone + length + away);
  clock_.after(alone, [this, held, length] {
    if (!stopped_) cluster_.hold_up(held, length);
  });
  clock_.after(alone + length + 1ms, [this, leader, away] {
    std::vector<link> rest;
    for (const node_id id : cluster_.ids()) {
      if (id == leader) continue;
      rest.emplace_back(leader.value(), id.value());
      rest.emplace_back(id.value(), leader.value());
    }
    if (!stopped_) block(std::move(rest), away);
  });
}

void nemesis::block_for_a_while(std::vector<link> cut) {
  block(std::move(cut), random_.between(coro::duration(50ms), std::max<coro::duration>(2s, plan_.down_most)));
}

void nemesis::block(std::vector<link> cut, coro::duration length) {
  ++partitions_;
  if (clock_.trace().heeded()) tell_of(cut);
  for (const auto& [from, to] : cut) cluster_.network().block(from, to);
  clock_.after(length, [this, cut = std::move(cut), number = partitions_] {
    clock_.trace().tell(clock_.now(), told::ends(told::topic::link, number));
    for (const auto& [from, to] : cut) cluster_.network().unblock(from, to);
  });
}

void nemesis::tell_of(const std::vector<link>& cut) {
  if (cut.empty()) return; // one of the parts was empty
  std::string text;
  for (const auto& [from, to] : cut) {
    const bool both = std::ranges::contains(cut, link(to, from));
    if (both && from > to) continue;
    text += (text.empty() ? "nothing passes: " : ", ") + name_of_host(from) + (both ? "-" : "->") + name_of_host(to);
  }
  clock_.trace().tell(clock_.now(), told::begins(told::topic::link, partitions_, text));
}

void nemesis::members_change(const std::vector<node_id>& staying) {
  if (stopped_ || script_.repeats() || !random_.per_mille(plan_.split_changes_per_mille)) return;
  std::uint64_t bits = 0;
  for (const node_id id : staying) bits |= std::uint64_t{1} << id.value();
  const coro::time_point due = clock_.now() + random_.between(coro::duration(0ms), plan_.split_change_within);
  clock_.at(due, [this, due, bits] {
    if (!came_too_late(due)) happens(fault_kind::split, due, {}, bits);
  });
}

/// Cuts these nodes off from all others.
void nemesis::split(const std::vector<node_id>& here) {
  std::vector<link> cut;
  for (const node_id a : here)
    for (const node_id b : cluster_.ids()) {
      if (std::ranges::contains(here, b)) continue;
      cut.emplace_back(a.value(), b.value());
      cut.emplace_back(b.value(), a.value());
    }
  ++counters_[counter::partitions];
  block_for_a_while(std::move(cut));
}

/// Repeats the faults of the earlier run for this candidate. They happen inside the handler that changes the role.
void nemesis::repeat_candidates(node_id id) {
  for (std::size_t i = 0; i < candidates_.size();) {
    if (candidates_[i].who != id || candidates_[i].due > clock_.now()) {
      ++i;
      continue;
    }
    perform(candidates_[i]);
    candidates_.erase(candidates_.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

void nemesis::role_changed(node_id id, raft::role now) {
  if (stopped_ || (now != raft::role::candidate && now != raft::role::leader)) return;
  if (script_.repeats()) return repeat_candidates(id);
  if (!random_.per_mille(plan_.crash_candidates_per_mille)) return;
  // Half of them happen before the node's own vote is durable, although the others' votes may be.
  if (random_.coin()) happens(fault_kind::slow_candidate, clock_.now(), id);
  const coro::time_point due = clock_.now() + random_.between(coro::duration(0ms), coro::duration(8ms));
  clock_.at(due, [this, due, id] {
    if (!came_too_late(due)) happens(fault_kind::crash_candidate, due, id);
  });
}

} // namespace quorumd::sim
