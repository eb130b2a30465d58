// One write for each message, against coalesced writes.
#include "metrics/histogram.hpp"
#include "tests/bench/rpc/messages.hpp"
#include "tests/bench/rpc/problems.hpp"
#include "tests/bench/rpc/streams.hpp"

namespace quorumd::bench {
namespace {

constexpr std::size_t small_message_bytes = 64;
constexpr auto low_load_pause = std::chrono::milliseconds(1);

/// Checks that no message is missing, and answers the last one of each batch.
void acknowledge_batches(server_side& side, std::uint64_t batch_size) {
  std::uint64_t seen = 0;
  host().serve(side, writes::coalesced, [&](peer_link& from, auto& batch) {
    for (const wire::peer_message& m : batch) {
      const auto& call = std::get<wire::forward_request>(m);
      require(call.id == ++seen, "a message is missing or out of order");
      if (seen % batch_size == 0) from.send(answer_to(call));
    }
  });
}

coro::task<void> send_batches(host* h, client_side* side, writes how, std::uint64_t batch_size,
                              steady::duration length) {
  std::uint64_t sent = 0;
  chunk_arena arena;
  coro::event answered(h->loop());
  auto dialing = h->dial(side->port(), how, [&](peer_link&, auto& batch) {
    check_answer(batch[0], sent);
    answered.set();
  });
  peer_link* const to = co_await std::move(dialing);
  const auto send_batch = [&] {
    for (std::uint64_t i = 0; i < batch_size; ++i) to->send(make_call(arena, ++sent, small_message_bytes));
    return answered.wait();
  };

  for (const auto until = steady::now() + length / 8; steady::now() < until;) co_await send_batch(); // warms up
  const std::uint64_t before = sent;
  side->begin();
  const auto busy_until = steady::now() + length;
  do co_await send_batch();
  while (steady::now() < busy_until);
  const cost c = side->end();
  const auto messages = static_cast<double>(sent - before);

  metrics::fine_histogram latency;
  const auto idle_until = steady::now() + length;
  do {
    co_await h->loop().timers().sleep_for(low_load_pause); // makes the load low: both processes fall asleep
    const auto from = steady::now();
    co_await send_batch();
    latency.record(steady::now() - from);
  } while (steady::now() < idle_until);

  const double system_calls = c.both(&usage::system_calls);
  side->finish({messages / c.seconds, system_calls / c.seconds, system_calls / messages,
                c.both(&usage::packets) / messages, c.both(&usage::cpu_us) / messages, quantile_us(latency, 0.5)});
}

} // namespace

void coalescing(table& t) {
  t.columns("batch (messages)", {"messages/s", "system calls/s", "system calls a message", "packets a message",
                                 "CPU a message (us)", "latency at low load (us)"});
  for (const std::uint64_t size : {1, 10, 100, 1000}) {
    const auto measure = [&](writes how) {
      return run_pair([&](server_side& s) { acknowledge_batches(s, size); },
                      [&](client_side& c) {
                        host h;
                        h.run(send_batches(&h, &c, how, size, t.round(300)));
                      });
    };
    t.compare(with_commas(size), {{"one write a message", [&] { return measure(writes::one_each); }},
                                  {"quorumd: coalesced", [&] { return measure(writes::coalesced); }}});
  }
  t.method("The sender makes a batch of 64-byte messages in one turn, and waits for the answer to the last one. The "
           "ways differ only in how the sender writes. System calls (send, receive, poll), packets and CPU are sums of "
           "both processes. The latency at low load is the median round trip of a batch after a pause of 1 ms, so the "
           "rows for a batch of 1 show how much coalescing delays a single message.");
}

} // namespace quorumd::bench
