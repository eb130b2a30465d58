#include "tests/sim/standby/command_process.hpp"

#include "tests/sim/told.hpp"

#include <boost/asio/co_spawn.hpp>

#include <utility>

namespace quorumd::sim {
namespace {

coro::task<void> sleep_on(coro::loop* l, coro::duration length) {
  co_await l->timers().sleep_for(length);
}

} // namespace

command_process::command_process(scheduler& s, fabric& f, host_id h, const std::string& name, program p)
    : clock_(s)
    , fabric_(f)
    , host_(h)
    , name_(name + " on host " + std::to_string(h))
    , entropy_(s.random().fork(10'500).fork(h))
    , loop_(s.make_loop(name_, h))
    , network_(f.attach(h)) {
  clock_.set_calendar(h, std::chrono::years(55));
  clock_.after({}, [this, p = std::move(p)] { fiber_.start([this, p] { run(p); }); });
}

command_process::~command_process() {
  QUORUMD_INVARIANT(has_ended_, "a command is destroyed only after its end");
  clock_.drain(host_, 1000);
  clock_.release(*loop_);
}

void command_process::run(const program& p) {
  try {
    tell("begins");
    p(*this);
    tell("succeeds");
  } catch (const mirror::failure& why) {
    tell(std::string("fails: ") + why.what());
  } catch (const killed&) {
    QUORUMD_INVARIANT(is_killed_, "only kill() ends a program from outside");
  }
  has_ended_ = true;
}

void command_process::tell(const std::string& note) {
  if (!is_killed_) clock_.trace().tell(clock_.now(), told::moment(told::topic::member, name_ + ": " + note));
}

standby::native_side command_process::native(const client::client_options& o, coro::duration timeout) {
  return {.loop = *loop_,
          .network = *network_,
          .options = o,
          .timeout = timeout,
          .tell = std::bind_front(&command_process::tell, this),
          .thread = *this};
}

mirror::side command_process::grpc(const client::client_options& o, coro::duration timeout) {
  mirror::side s{.loop = *loop_,
                 .network = *network_,
                 .timeout = timeout,
                 .tell = std::bind_front(&command_process::tell, this),
                 .keyspace = o.keyspace,
                 .thread = *this};
  for (const client::client_endpoint& e : o.endpoints) s.endpoints.push_back(e.tcp);
  return s;
}

void command_process::kill(bool quietly) {
  if (is_killed_) return;
  tell("is killed");
  is_killed_ = true;
  fabric_.crash(host_, quietly);
  clock_.pause(host_, false);
}

void command_process::pause(coro::duration length) {
  if (is_killed_) return;
  tell("is paused for " + std::to_string(length / std::chrono::milliseconds(1)) + " ms");
  clock_.pause(host_, true);
  clock_.after(length, [&clock = clock_, h = host_] { clock.pause(h, false); });
}

void command_process::finish(coro::loop& l, coro::task<void> t) {
  std::exception_ptr thrown;
  boost::asio::co_spawn(l.get_executor(), std::move(t), [this, &thrown](std::exception_ptr e) {
    thrown = std::move(e);
    clock_.after({}, [this] { fiber_.go_on(); });
  });
  fiber::pause();
  if (thrown) std::rethrow_exception(thrown);
}

void command_process::sleep(coro::duration length) {
  finish(*loop_, sleep_on(loop_.get(), length));
  if (is_killed_) throw killed{};
}

} // namespace quorumd::sim
