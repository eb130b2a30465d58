#include "coro/loop.hpp"

#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include <pthread.h>

#include <cstdio>
#include <cstdlib>

namespace quorumd::coro {

thread_local const loop* loop::current_ = nullptr;

/// Arms one Asio timer for the earliest deadline of the loop.
class loop::asio_timer final : public timers::driver {
 public:
  asio_timer(boost::asio::io_context& context, coro::timers& t)
      : timer_(context)
      , timers_(t) {}

  /// A running loop keeps the timer armed. A loop that ends disarms it, because the timer would keep the loop alive.
  void idle() override {
    if (ending_) disarm();
  }

  void end() {
    ending_ = true;
    if (!timers_.earliest()) disarm();
  }

  void arm(time_point earliest) override {
    if (!armed_ || earliest < at_) set(earliest);
  }

  /// Setting the timer costs less than a wake-up in vain. A deadline that moves on in small steps causes few of either.
  void postponed(time_point earliest) override {
    if (armed_ && at_ != time_point::min() && earliest - at_ > (at_ - timers_.now()) / 2) set(earliest);
  }

 private:
  void set(time_point earliest) {
    armed_ = true;
    at_ = earliest;
    timer_.expires_at(earliest);
    timer_.async_wait([this, earliest](boost::system::error_code error) {
      if (error || !armed_ || at_ != earliest) return;
      // The woken coroutines set their next deadlines first. Until then, the timer counts as armed for the past.
      at_ = time_point::min();
      timers_.fire_due();
      boost::asio::post(timer_.get_executor(), [this] {
        armed_ = false;
        if (const auto next = timers_.earliest()) set(*next);
      });
    });
  }

  void disarm() {
    armed_ = false;
    timer_.cancel();
  }

  boost::asio::basic_waitable_timer<std::chrono::steady_clock, boost::asio::wait_traits<std::chrono::steady_clock>,
                                    executor>
      timer_;
  coro::timers& timers_;
  bool armed_ = false;
  bool ending_ = false;
  time_point at_;
};

loop::loop(std::string name, const clock& c, drive d)
    : name_(std::move(name))
    , context_(1)
    , ready_(context_.get_executor(), c, d == drive::thread)
    , timers_(c, ready_) {
  if (d == drive::thread) {
    timer_ = std::make_unique<asio_timer>(context_, timers_);
    timers_.set_driver(timer_.get());
  }
}

loop::~loop() {
  stop();
}

void loop::assert_here() const {
  if (here()) [[likely]]
    return;
  std::fprintf(stderr, "quorumd: broken invariant: an object of loop '%s' was used outside that loop\n", name_.c_str());
  std::abort();
}

task<void> loop::yield() {
  co_await boost::asio::post(get_executor(), use_task);
}

void loop::start() {
  work_ = std::make_unique<boost::asio::executor_work_guard<executor>>(context_.get_executor());
  thread_ = std::thread([this] { run_thread(); });
}

void loop::run_thread() {
  pthread_setname_np(pthread_self(), name_.substr(0, 15).c_str());
  current_ = this;
  context_.run();
  current_ = nullptr;
}

void loop::stop() {
  if (!thread_.joinable()) return;
  if (timer_) post([this] { timer_->end(); });
  work_.reset();
  thread_.join();
}

bool loop::run_one_ready() {
  struct scope { // a handler may throw, and may run another loop
    explicit scope(const loop* l)
        : outer(std::exchange(current_, l)) {}
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;
    ~scope() { current_ = outer; }
    const loop* outer;
  };
  const scope on_this_loop(this);
  context_.restart();
  return context_.poll_one() != 0;
}

} // namespace quorumd::coro
