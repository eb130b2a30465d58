#include "tests/sim/timing/timing_drills.hpp"

#include "config/phrases/units.hpp"
#include "daemon/node/group/group.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

timing_drills::timing_drills(scheduler& s, cluster& c, const plan& p, waiter until)
    : cluster_(c)
    , options_(p.group.timing)
    , configured_(p.group.tick * p.group.raft.election_ticks)
    , has_witness_(p.first_witness)
    , until_(std::move(until))
    , random_(s.random().fork(4000))
    , writer_(s, c, 20ms) {}

void timing_drills::run() {
  std::array any_order{&timing_drills::fall_idle, &timing_drills::pause_follower, &timing_drills::lose_leader,
                       &timing_drills::replace_sound_leader};
  for (std::size_t i = any_order.size(); i > 1; --i) std::swap(any_order[i - 1], any_order[random_.below(i)]);
  settle();
  if (has_witness_) return good() ? lose_second_copy() : void();
  if (good()) hear_leader_late(); // while no other line has a history
  for (const auto drill : any_order) {
    settle();
    if (good()) (this->*drill)();
  }
  settle();
  if (good()) remove_patient_member();
}

void timing_drills::fall_idle() {
  writer_.rest(true);
  rest(15 * options_.minute);
  if (!good()) return;
  expect(timing(cluster_.leader()).heartbeat == configured_ / 6,
         "an idle leader sends more heartbeats than configured");
  for (const node_id id : followers()) {
    const client::timing_report t = timing(id);
    expect(t.line.largest < 10ms, name_of(id) + " hears a punctual leader " +
                                      phrases::duration_text(t.line.largest, phrases::time_style::timeout) + " late");
    expect(t.patience == configured_,
           name_of(id) + " has another patience than the configured one with an idle leader");
  }
  writer_.rest(false);
}

void timing_drills::pause_follower() {
  const node_id paused = followers()[random_.below(2)];
  const raft::soft_state before = soft(cluster_.leader());
  const coro::duration length = random_.between(coro::duration(80ms), coro::duration(900ms));
  cluster_.pause(paused, length);
  rest(length + options_.minute / 2);
  expect(timing(paused).advised == options_.least, name_of(paused) + " takes its own pause for the leader's silence");
  expect(soft(before.leader) == before, "the pause of a follower cost the leader its place");
}

void timing_drills::lose_leader() {
  const node_id lost = cluster_.leader();
  (void)writer_.take_longest_pause();
  cluster_.crash(lost, true, 1h, "a drill");
  rest(options_.least + 150ms);
  expect(writer_.take_longest_pause() < options_.least + 120ms, "a silent leader is not replaced within the patience");
  if (!good()) return;
  for (const node_id id : followers())
    expect(timing(id).advised >= configured_,
           name_of(id) + " does not start from the configured value with a new leader");
  cluster_.come_back(lost);
}

void timing_drills::replace_sound_leader() {
  const node_id old = cluster_.leader();
  const std::vector<node_id> others = followers();
  for (const node_id id : others) cluster_.network().block(old.value(), id.value());
  rest(options_.least + 150ms);
  cluster_.network().unblock_all();
  rest(50 * options_.minute);
  if (!good()) return;
  expect(cluster_.leader() != old, "a leader that nobody heard was not replaced");
  for (const node_id id : others)
    expect(timing(id).false_elections == 1 && timing(id).patience >= 2 * options_.least,
           name_of(id) + " does not double its patience for an hour after a false election");
}

void timing_drills::hear_leader_late() {
  const raft::soft_state before = soft(cluster_.leader());
  const std::uint64_t connections = cluster_.network().counters().connections;
  teach_patience(followers());
  expect(cluster_.network().counters().connections == connections, "a stream was closed within the patience");
  expect(soft(before.leader) == before, "a leader lost its place within the patience of its followers");
  if (!good()) return;
  const std::vector<node_id> others = followers();
  cluster_.the_node(before.leader).call([to = name_of(others[0])](node::keyspace& space) {
    space.cluster().administration().members->transfer_leadership({to}, node::at_follower::refuse, {}, space.now() + 1s,
                                                                  [](const node::member_answer&) {});
  });
  rest(100ms);
  expect(cluster_.leader() == others[0] && timing(others[1]).patience <= configured_,
         name_of(others[1]) + " judges a new leader by the line of the old one");
}

void timing_drills::remove_patient_member() {
  const node_id leader = cluster_.leader();
  const node_id patient = followers()[random_.below(2)];
  teach_patience({patient});
  expect(timing(leader).patience > 1s, "the leader has less patience than a follower");
  const client::member_change c{.action = client::member_action::remove,
                                .members = {{.name = name_of(patient), .address = {}, .new_name = {}}}};
  cluster_.the_node(leader).call([c](node::keyspace& space) {
    space.cluster().administration().members->change(c, node::at_follower::forward, {}, space.now() + 1s,
                                                     [](const node::member_answer&) {});
  });
  expect(until_([&] { return timing(leader).patience == configured_; }, 300 * options_.minute),
         "the patience of a removed member still counts");
}

/// Writes wait for the second copy of the data for the configured time, whatever the patience is.
void timing_drills::lose_second_copy() {
  const node_id second(3 - cluster_.leader().value()); // n3 is the witness
  teach_patience(followers());
  (void)writer_.take_longest_pause();
  cluster_.crash(second, true, 1h, "a drill");
  rest(2s);
  const coro::duration waited = writer_.take_longest_pause();
  expect(waited >= configured_ - 20ms && waited < 2 * configured_,
         "writes waited " + std::to_string(waited / 1ms) +
             " ms for a second copy, not the configured election timeout");
}

void timing_drills::settle() {
  const auto least = [&](node_id id) { return timing(id).patience == options_.least; };
  const auto settled = [&] {
    rest(options_.minute);
    return cluster_.leader() && followers().size() == 2 && std::ranges::all_of(followers(), least);
  };
  for (int minute = 0; minute < 300 && good(); ++minute)
    if (settled())
      return expect(6 * timing(cluster_.leader()).heartbeat <= options_.least,
                    "the leader speaks less than six times within the least patience");
  expect(false, "the patience does not fall to its least value on calm lines");
}

void timing_drills::teach_patience(const std::vector<node_id>& pupils) {
  const node_id leader = cluster_.leader();
  const auto least = [&] {
    coro::duration found = 1h;
    for (const node_id id : pupils) found = std::min<coro::duration>(found, timing(id).patience);
    return found;
  };
  for (int lesson = 0; good() && (lesson == 0 || least() <= 1s); ++lesson) {
    const coro::duration held = std::min<coro::duration>(least() * 3 / 4, 900ms);
    for (const node_id id : pupils) cluster_.network().block(leader.value(), id.value());
    rest(held);
    cluster_.network().unblock_all();
    rest(100ms);
    expect(least() > held * 3 / 2 && lesson < 20, "the patience does not rise at once when the leader is heard late");
  }
}

void timing_drills::rest(coro::duration length) {
  until_([] { return false; }, length);
}

void timing_drills::expect(bool holds, const std::string& otherwise) {
  if (!holds) cluster_.complain(otherwise);
}

std::vector<node_id> timing_drills::followers() const {
  std::vector<node_id> all = cluster_.ids();
  std::erase_if(all, [&](node_id id) { return id == cluster_.leader() || !cluster_.up(id); });
  return all;
}

client::timing_report timing_drills::timing(node_id id) const {
  return cluster_.the_node(id).the_raft().timing();
}

raft::soft_state timing_drills::soft(node_id id) const {
  return cluster_.the_node(id).the_raft().soft();
}

} // namespace quorumd::sim
