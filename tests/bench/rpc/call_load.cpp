#include "tests/bench/rpc/call_load.hpp"

#include "tests/bench/rpc/messages.hpp"
#include "tests/bench/rpc/streams.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace quorumd::bench {
namespace {

class stream_caller {
 public:
  stream_caller(host& h, call_load load)
      : host_(h)
      , load_(load)
      , lanes_(load.streams)
      , all_answered_(h.loop()) {}

  coro::task<void> measure(client_side* side, call_report report) {
    for (lane& l : lanes_) {
      l.next_answer = static_cast<std::uint64_t>(&l - lanes_.data()) << 32; // ids differ between streams
      auto dialing =
          host_.dial(side->port(), writes::coalesced, [this, &l](peer_link&, auto& batch) { take(l, batch); });
      l.to = co_await std::move(dialing);
    }
    co_await call_for(load_.length / 8); // warms up
    latency_ = {};
    side->begin();
    co_await call_for(load_.length);
    const cost c = side->end();
    const auto answered = static_cast<double>(latency_.count());
    require(c.server.handled == answered, "the server handled another number of calls than the client made");
    side->finish(report(c, answered, latency_));
  }

 private:
  struct lane {
    peer_link* to = nullptr;
    std::uint64_t next_answer = 0;
    std::deque<steady::time_point> sent; ///< a record for each call under way
  };

  /// Returns when the time is up and every call has its answer.
  coro::task<void> call_for(steady::duration length) {
    const auto now = steady::now();
    until_ = now + length;
    for (lane& l : lanes_)
      for (std::size_t i = 0; i < load_.calls_each; ++i) call(l, now);
    return all_answered_.wait();
  }

  void call(lane& l, steady::time_point now) {
    l.to->send(make_call(arena_, l.next_answer + l.sent.size()));
    l.sent.push_back(now);
    ++under_way_;
  }

  void take(lane& l, const std::vector<wire::peer_message>& batch) {
    const auto now = steady::now();
    for (const wire::peer_message& m : batch) {
      require(!l.sent.empty(), "an answer arrived without a call");
      check_answer(m, l.next_answer++);
      latency_.record(now - l.sent.front());
      l.sent.pop_front();
      --under_way_;
      if (now < until_) call(l, now);
    }
    if (under_way_ == 0) all_answered_.set();
  }

  host& host_;
  const call_load load_;
  std::vector<lane> lanes_;
  chunk_arena arena_;
  steady::time_point until_;
  std::size_t under_way_ = 0;
  metrics::histogram latency_;
  coro::event all_answered_;
};

} // namespace

void call_on_streams(client_side& side, call_load load, const call_report& report) {
  host h;
  stream_caller caller(h, load);
  h.run(caller.measure(&side, report));
}

} // namespace quorumd::bench
