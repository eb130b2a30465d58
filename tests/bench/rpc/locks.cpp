// One lock around the state, against one loop that owns it.
#include "coro/mailbox.hpp"
#include "tests/bench/rpc/blocking.hpp"
#include "tests/bench/rpc/call_load.hpp"
#include "tests/bench/rpc/problems.hpp"
#include "tests/bench/rpc/streams.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace quorumd::bench {
namespace {

constexpr std::size_t puts_each = 16; // in flight for each client

/// Stands in for the store. Both ways do the same work in it.
class ordered_state {
 public:
  ordered_state() {
    for (std::uint64_t i = 0; i < keys; ++i) values_[key(i)].resize(call_bytes);
  }
  static std::string key_of(const wire::forward_request& call) { return key(call.id * 2'654'435'761 % keys); }
  void put(const std::string& name, std::span<const std::byte> value) {
    values_.at(name).assign(value.begin(), value.end());
  }

 private:
  static constexpr std::uint64_t keys = 20'000;
  static std::string key(std::uint64_t n) { return "/config/" + std::to_string(n); }

  std::map<std::string, std::vector<std::byte>> values_;
};

void serve_with_lock(server_side& side) {
  ordered_state state;
  std::mutex mutex; // the subject of this measurement
  serve_with_threads(side, [&](connection& c) {
    inbox in(std::size_t{64} * 1024);
    wire::byte_buffer out;
    for (auto batch = c.receive(in); !batch.empty(); batch = c.receive(in)) {
      for (const wire::peer_message& m : batch) {
        const auto& call = std::get<wire::forward_request>(m);
        const std::string key = ordered_state::key_of(call);
        std::unique_lock lock(mutex, std::try_to_lock);
        if (!lock.owns_lock()) {
          const auto from = steady::now();
          lock.lock();
          count_wait(steady::now() - from);
        }
        state.put(key, call.command.payload());
        lock.unlock();
        wire::encode_peer(out, answer_to(call));
      }
      count_handled(batch.size());
      c.write(out.bytes());
      out.clear();
    }
  });
}

struct waiting_put {
  peer_link* from;
  steady::time_point since;
  wire::forward_request call;
};
struct put_answer {
  peer_link* to;
  wire::peer_message reply;
};

coro::task<void> own_state(ordered_state* state, coro::mailbox<waiting_put>* in, coro::mailbox<put_answer>* out) {
  std::vector<waiting_put> batch;
  std::vector<put_answer> answers;
  for (;;) {
    co_await in->wait();
    if (!in->take(batch)) continue;
    const auto taken = steady::now();
    steady::duration waited{};
    for (const waiting_put& put : batch) {
      waited += taken - put.since;
      state->put(ordered_state::key_of(put.call), put.call.command.payload());
      answers.push_back({put.from, answer_to(put.call)});
    }
    count_wait(waited);
    count_handled(batch.size());
    batch.clear();
    out->push_all(answers);
  }
}

coro::task<void> send_answers(coro::mailbox<put_answer>* in) {
  std::vector<put_answer> batch;
  for (;;) {
    co_await in->wait();
    in->take(batch);
    for (const put_answer& a : batch) a.to->send(a.reply);
    batch.clear();
  }
}

void serve_with_owner(server_side& side, bool own_thread) {
  ordered_state state;
  host network;
  std::optional<host> second;
  host& owner = own_thread ? second.emplace() : network;
  coro::mailbox<waiting_put> puts(owner.loop());
  coro::mailbox<put_answer> answers(network.loop());
  owner.spawn(own_state(&state, &puts, &answers));
  network.spawn(send_answers(&answers));
  std::vector<waiting_put> read;
  network.serve(side, writes::coalesced, [&](peer_link& from, auto& batch) {
    const auto now = steady::now();
    for (wire::peer_message& m : batch) read.push_back({&from, now, std::get<wire::forward_request>(std::move(m))});
    puts.push_all(read);
  });
}

figures put_figures(const cost& c, double puts, const metrics::histogram& latency) {
  return {puts / c.seconds,           c.server.waited_us / puts, quantile_us(latency, 0.5),
          quantile_us(latency, 0.99), c.server.cpu_us / puts,    c.server.switches / puts};
}

} // namespace

void locks(table& t) {
  t.columns("clients",
            {"puts/s", "mean wait (us)", "p50 (us)", "p99 (us)", "CPU a put (us)", "context switches a put"});
  for (const std::size_t clients : {1, 4, 16, 64}) {
    const auto client = [&](client_side& c) { call_on_streams(c, {clients, puts_each, t.round(350)}, put_figures); };
    const auto owner = [&](bool own_thread) {
      return run_pair([&](server_side& s) { serve_with_owner(s, own_thread); }, client);
    };
    t.compare(with_commas(clients), {{"one lock, a thread a client", [&] { return run_pair(serve_with_lock, client); }},
                                     {"quorumd: owner, one loop", [&] { return owner(false); }},
                                     {"quorumd: owner, two loops", [&] { return owner(true); }}});
  }
  t.method(
      "Each client has a connection with 16 puts of 256 bytes in flight, and one loop drives all clients. An ordered "
      "map of 20,000 keys stands in for the store, without a log. All ways read and write in batches. The mean wait "
      "counts only the time at the lock or in the mailbox, not in a socket or for a processor; p50 and p99 are whole "
      "round trips. CPU and context switches are the server's. With one loop, the owner also serves the sockets, as "
      "quorumd does on fewer than four processors. A lock sees little contention on few processors.");
}

} // namespace quorumd::bench
