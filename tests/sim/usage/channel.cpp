#include "tests/sim/usage/channel.hpp"

#include <google/protobuf/message_lite.h>

#include <algorithm>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

coro::duration call_timeout(const plan& p) {
  return (p.charter ? 4s : 1200ms) + 10 * p.log_worker.most + 30 * p.network.delay_most;
}

node_id draw_running(const cluster& c, prng& random) {
  std::vector<node_id> running = c.trusted();
  std::erase_if(running, [&](node_id id) { return !c.up(id); });
  return random.pick(running.empty() ? c.trusted() : running);
}

channel::target channel::to_default(cluster& c, node_id id) {
  if (c.the_plan().closes_default) return {admin_endpoint_of(id)};
  return {.at = client_endpoint_of(id), .token = c.root_token()};
}

channel::channel(client_host& h, const target& t)
    : host_(h)
    , line_(etcd::make_grpc_line(h.loop(), h.network(), t.at, *this, t.window)) {
  line_->greet(t.greeting);
  line_->set_token(t.token);
  h.tasks().spawn(etcd::line::run(line_, &h.tasks()));
}

std::uint64_t channel::start(etcd_method m, const message& request, bool is_unread) {
  const std::string path = "/" + std::string(api::etcd::path_of(m));
  const etcd::method of{
      .path = path, .json = {}, .request = {}, .response = {}, .goes_on = api::etcd::is_client_streaming(m)};
  return line_->begin({.of = &of, .message = request.SerializeAsString(), .is_unread = is_unread});
}

coro::task<bool> channel::next(std::uint64_t call, message& response, coro::duration timeout) {
  const coro::time_point deadline = host_.clock().now() + timeout;
  host_.clock().at(deadline, [&loop = host_.loop(), alarm = std::weak_ptr(news_)] {
    if (const auto e = alarm.lock()) loop.post([e] { e->set(); });
  });
  while (responses_[call].empty()) {
    if (has_ended(call) || host_.clock().now() >= deadline) {
      error_ = endings_.contains(call) ? endings_[call] : etcd::ending{etcd::ending::unavailable, "no answer"};
      co_return false;
    }
    co_await news_->wait();
  }
  if (!response.ParseFromString(responses_[call].front())) nonsense("an invalid " + response.GetTypeName());
  responses_[call].pop_front();
  error_ = {};
  co_return true;
}

coro::task<bool> channel::call(etcd_method m, const message& request, message& response) {
  const std::uint64_t number = begin(m, request);
  const bool is_answered = co_await next(number, response, call_timeout(host_.nodes().the_plan()));
  if (!is_answered || api::etcd::is_client_streaming(m)) cancel(number);
  co_return is_answered;
}

} // namespace quorumd::sim
