#include "daemon/server/early_server.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

namespace quorumd::daemon {

namespace {
constexpr std::size_t early_probes_max = 32;                // a further connection closes the oldest
constexpr std::chrono::milliseconds early_probe_time{1000}; // a gRPC client then tries another member
} // namespace

early_server::early_server(const coro::clock& clock, handler answer)
    : answer_(std::move(answer))
    , loop_("early", clock) {}

void early_server::start(std::vector<std::unique_ptr<coro::acceptor>> all) {
  acceptors_ = std::move(all);
  if (acceptors_.empty()) return;
  loop_.post([this] {
    tasks_.spawn(run_closing());
    for (const auto& a : acceptors_) tasks_.spawn(run_accepting(a.get()));
  });
  loop_.start();
}

early_server::~early_server() {
  if (acceptors_.empty()) return;
  boost::asio::co_spawn(loop_.get_executor(), stop(), boost::asio::use_future).wait();
  loop_.stop();
}

void early_server::close_oldest() {
  if (const auto s = open_.front().stream.lock()) s->close();
  open_.pop_front();
}

coro::task<void> early_server::run_closing() {
  for (;;) {
    co_await loop_.timers().sleep_for(early_probe_time / 4);
    while (!open_.empty() && open_.front().deadline <= loop_.now()) close_oldest();
  }
}

coro::task<void> early_server::run_accepting(coro::acceptor* a) {
  for (;;) {
    auto accepting = a->accept(loop_);
    auto accepted = co_await std::move(accepting);
    if (accepted)
      tasks_.spawn(serve(std::move(*accepted)));
    else
      co_await loop_.timers().sleep_for(std::chrono::milliseconds(100));
  }
}

coro::task<void> early_server::serve(std::unique_ptr<coro::stream> s) {
  const std::shared_ptr<coro::stream> own = std::move(s);
  if (open_.size() >= early_probes_max) close_oldest();
  open_.push_back({own, loop_.now() + early_probe_time});
  auto answering = answer_(own.get());
  co_await std::move(answering);
  own->close();
}

coro::task<void> early_server::stop() {
  tasks_.cancel();
  for (const auto& a : acceptors_) a->close();
  while (!open_.empty()) close_oldest();
  co_await tasks_.join();
}

} // namespace quorumd::daemon
