// One heartbeat message for each group, against one for each peer.
#include "tests/bench/rpc/problems.hpp"
#include "tests/bench/rpc/streams.hpp"

#include <algorithm>

namespace quorumd::bench {
namespace {

constexpr auto beat_interval = std::chrono::milliseconds(50); // the default of raft.heartbeat

void answer_heartbeats(server_side& side, writes how) {
  host().serve(side, how, [](peer_link& from, auto& batch) {
    for (const wire::peer_message& m : batch) {
      const auto& [group, body] = std::get<wire::raft_message>(m);
      const auto& beat = std::get<raft::heartbeat>(body);
      from.send(wire::raft_message{group, raft::heartbeat_response{.term = beat.term, .round = beat.round}});
    }
  });
}

coro::task<void> send_heartbeats(host* h, client_side* side, writes how, std::uint64_t groups, long beats) {
  std::uint64_t round = 0;
  std::uint64_t answers = 0; // in this round
  coro::event all_answered(h->loop());
  auto dialing = h->dial(side->port(), how, [&](peer_link&, auto& batch) {
    for (const wire::peer_message& m : batch) {
      const auto& [group, body] = std::get<wire::raft_message>(m);
      require(group == group_id(++answers) && std::get<raft::heartbeat_response>(body).round == round,
              "a heartbeat got the wrong answer");
    }
    if (answers == groups) all_answered.set();
  });
  peer_link* const to = co_await std::move(dialing);
  const auto beat = [&] {
    answers = 0;
    const raft::heartbeat body{.term = term(7), .commit = log_index(5'000'000), .round = ++round};
    for (std::uint64_t g = 1; g <= groups; ++g) to->send(wire::raft_message{group_id(g), body});
    return all_answered.wait();
  };

  co_await beat(); // warms up
  side->begin();
  auto next = steady::now();
  for (long i = 0; i < beats; ++i) {
    co_await beat();
    next += beat_interval;
    co_await h->loop().timers().sleep_until(next);
  }
  const cost c = side->end();
  side->finish({static_cast<double>(groups * beats) / c.seconds, c.both(&usage::cpu_us) / 1e3 / c.seconds,
                c.both(&usage::packets) / c.seconds, c.both(&usage::system_calls) / c.seconds});
}

} // namespace

void heartbeats(table& t) {
  t.columns("groups", {"heartbeats/s", "CPU (ms/s)", "packets/s", "system calls/s"});
  const long beats = std::max<long>(t.round(600) / beat_interval, 2);
  for (const std::uint64_t groups : {1, 100, 10'000}) {
    const auto measure = [&](writes how) {
      return run_pair([&](server_side& s) { answer_heartbeats(s, how); },
                      [&](client_side& c) {
                        host h;
                        h.run(send_heartbeats(&h, &c, how, groups, beats));
                      });
    };
    t.compare(with_commas(groups), {{"one message a group", [&] { return measure(writes::one_each); }},
                                    {"quorumd: one message a peer", [&] { return measure(writes::coalesced); }}});
  }
  t.method("All groups send a heartbeat to one peer at the same moment, every 50 ms, and each gets an answer. A way "
           "with fewer than 20 heartbeats a second for each group did not keep up. The costs are sums of both "
           "processes. The peer stream merges the heartbeats of up to "
           "8,192 groups into one message, and this table measures that stream without Raft cores.");
}

} // namespace quorumd::bench
