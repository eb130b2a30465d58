#include "tests/sim/keyspaces/stream_watcher.hpp"

namespace quorumd::sim {

coro::task<void> stream_watcher::watch(coro::time_point until) {
  const std::string zero(1, '\0');
  const etcd::watch_request all{.key = zero, .end = zero};
  while (host_.clock().now() < until) {
    const auto line = etcd::make_grpc_line(host_.loop(), host_.network(),
                                           client_endpoint_of(host_.nodes().with_data().front()), *this, 65'535);
    line->greet(client::greeting_for_keyspace(keyspace_));
    (void)line->begin({.of = &etcd::watch_call, .message = etcd::message_of(all)});
    last_ = 0;
    host_.tasks().spawn(etcd::line::run(line, &host_.tasks()));
    co_await host_.loop().timers().sleep_for(std::chrono::seconds(1));
    line->leave();
  }
}

void stream_watcher::answered(std::uint64_t, std::string_view message) {
  const auto response = etcd::read_watch(message);
  if (!response) return nonsense("a message is invalid");
  for (const seen_change& e : response->events) {
    if (e.is.number != 0 && records_.owner_of(e.is.value) != keyspace_) nonsense("an event has a foreign value");
    if (last_ != 0 && e.is.mod != last_ && e.is.mod != last_ + 1)
      nonsense("it has a gap after revision " + std::to_string(last_));
    last_ = e.is.mod;
  }
}

} // namespace quorumd::sim
