#include "tests/sim/client_host.hpp"

namespace quorumd::sim {

client_host::client_host(scheduler& s, cluster& c, runner r)
    : clock_(s)
    , cluster_(c)
    , run_(std::move(r))
    , entropy_(s.random().fork(3000))
    , loop_(s.make_loop("clients", host))
    , network_(c.network().attach(host))
    , tasks_(std::make_unique<coro::task_group>(*loop_)) {}

client_host::~client_host() {
  coro::task_group ending(*loop_);
  loop_->post([&] { ending.spawn(end()); });
  clock_.drain(host, 1'000'000);
  clients_.clear();
  tasks_.reset();
  clock_.release(*loop_);
}

coro::task<void> client_host::end() {
  tasks_->cancel();
  try {
    co_await tasks_->join();
  } catch (const std::exception& e) {
    complain("a client", e.what());
  }
  for (client::client& c : clients_) co_await c.stop();
}

void client_host::spawn(std::function<coro::task<void>()> make) {
  loop_->post([this, make = std::move(make)] { tasks_->spawn(make()); });
  clock_.drain(host, 1'000'000);
}

client::client& client_host::open(const std::string& keyspace, const coro::endpoint& at) {
  return clients_.emplace_back(*loop_, *network_, entropy_,
                               client::client_options{.endpoints = {{at, {}}}, .keyspace = keyspace});
}

coro::task<void> client_host::close(client::client* c) {
  co_await c->stop();
  clients_.remove_if([c](const client::client& one) { return &one == c; });
}

bool client_host::finish(const std::string& what) {
  if (until([this] { return tasks_->alive() == 0; }, std::chrono::minutes(3))) return true;
  complain(what, "it does not end");
  return false;
}

void client_host::complain(const std::string& who, const std::string& what) {
  if (!what.empty()) cluster_.complain(who + ": " + what);
}

void client_host::note(const std::string& text) {
  clock_.trace().tell(clock_.now(), told::moment(told::topic::member, text));
}

} // namespace quorumd::sim
