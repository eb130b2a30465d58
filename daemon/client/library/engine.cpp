#include "daemon/client/library/engine.hpp"

#include <boost/asio/co_spawn.hpp>

#include <csignal>
#include <future>

namespace quorumd::v1::detail {

/// For one attempt at a lease that the user has dropped. The client's end waits no longer.
constexpr std::chrono::seconds revoke_limit{2};

void cancel(const std::shared_ptr<call_state>& c) {
  c->way_in->post([c] { c->cancel(); });
}

engine::parts::parts(engine& e)
    : line(e.loop_, e.network_, e.entropy_, e.way_.options, e.way_.timeout, history)
    , watching(e.loop_, e.network_, e.entropy_, e.way_.options, e.way_.timeout, history)
    , keeper(e.loop_, line.connection(), e.way_.timeout)
    , leases(line, watching, keeper,
             [&e, way_in = e.door_](lease_id id) {
               way_in->post([&e, id] {
                 if (e.parts_) e.parts_->keeper.release(id, revoke_limit);
               });
             })
    , calls(e.loop_) {}

engine::engine(const options& o, const std::string& keyspace)
    : way_(library::way_of(o, keyspace)) {
  plain_.names().vary_order();
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before); // the program's signals are for its own threads
  const auto restore = [](const sigset_t* mask) { ::pthread_sigmask(SIG_SETMASK, mask, nullptr); };
  const std::unique_ptr<const sigset_t, decltype(restore)> restored(&before, restore);
  loop_.start();
  std::promise<void> made;
  loop_.post([&] {
    parts_ = std::make_unique<parts>(*this);
    made.set_value();
  });
  made.get_future().wait();
}

engine::~engine() {
  std::promise<void> ended;
  loop_.post([&] { // after the calls that were begun
    boost::asio::co_spawn(loop_.get_executor(), stop(), [&](const std::exception_ptr&) { ended.set_value(); });
  });
  ended.get_future().wait();
  door_->close();
  loop_.stop();
}

void engine::set_jwt(std::string jwt) {
  library::check_jwt(jwt, way_.options.user);
  loop_.post([this, newest = std::move(jwt)] {
    *way_.jwt = newest;
    parts_->line.connection().refresh_token();
    parts_->watching.connection().refresh_token();
  });
}

coro::task<void> engine::stop() {
  for (call_state* c : std::set(parts_->under_way))
    if (parts_->under_way.contains(c)) c->cancel();
  co_await parts_->calls.join();
  co_await parts_->keeper.stop();
  co_await parts_->watching.stop();
  co_await parts_->line.stop();
  parts_.reset();
}

std::exception_ptr engine::cancellation(effect e) {
  return std::make_exception_ptr(e == effect::write
                                     ? error(errc::outcome_unknown, "the write was cancelled, and may take effect")
                                     : error(errc::cancelled, "the call was cancelled"));
}

} // namespace quorumd::v1::detail
