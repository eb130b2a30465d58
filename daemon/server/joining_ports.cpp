#include "daemon/server/joining_ports.hpp"

#include "consensus/storage/data_directory.hpp"
#include "daemon/api/early_probe.hpp"
#include "daemon/server/listeners.hpp"
#include "daemon/server/options.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <chrono>
#include <cstddef>
#include <utility>

namespace quorumd::daemon {
namespace {
constexpr std::size_t early_probes_max = 32;                // a further connection closes the oldest
constexpr std::chrono::milliseconds early_probe_time{1000}; // a gRPC client then tries another member
} // namespace

joining_ports::joining_ports(const config::settings& s, storage::file_system& files, const coro::clock& clock,
                             coro::network& network, security& tls)
    : loop_("probes", clock) {
  if (!s.cluster.joins() || storage::read_identity(files, s.node.data_dir.string())) return;
  for (const client_listener& l : client_listeners(s)) // the node reports errors when it opens the ports itself
    if (auto a = network.listen(loop_, endpoint_of(l.at))) acceptors_.push_back(tls.secure(std::move(*a), l));
  if (acceptors_.empty()) return;
  loop_.post([this] {
    tasks_.spawn(run_closing());
    for (const auto& a : acceptors_) tasks_.spawn(run_accepting(a.get()));
  });
  loop_.start();
}

joining_ports::~joining_ports() {
  if (acceptors_.empty()) return;
  boost::asio::co_spawn(loop_.get_executor(), stop(), boost::asio::use_future).wait();
  loop_.stop();
}

void joining_ports::close_oldest() {
  if (const auto s = open_.front().stream.lock()) s->close();
  open_.pop_front();
}

coro::task<void> joining_ports::run_closing() {
  for (;;) {
    co_await loop_.timers().sleep_for(early_probe_time / 4);
    while (!open_.empty() && open_.front().deadline <= loop_.now()) close_oldest();
  }
}

coro::task<void> joining_ports::run_accepting(coro::acceptor* a) {
  for (;;) {
    auto accepting = a->accept(loop_);
    auto accepted = co_await std::move(accepting);
    if (accepted)
      tasks_.spawn(serve(std::move(*accepted)));
    else
      co_await loop_.timers().sleep_for(std::chrono::milliseconds(100));
  }
}

coro::task<void> joining_ports::serve(std::unique_ptr<coro::stream> s) {
  const std::shared_ptr<coro::stream> own = std::move(s);
  if (open_.size() >= early_probes_max) close_oldest();
  open_.push_back({own, loop_.now() + early_probe_time});
  auto answering = api::answer_early_probe(own.get());
  co_await std::move(answering);
  own->close();
}

coro::task<void> joining_ports::stop() {
  tasks_.cancel();
  for (const auto& a : acceptors_) a->close();
  while (!open_.empty()) close_oldest();
  co_await tasks_.join();
}

} // namespace quorumd::daemon
