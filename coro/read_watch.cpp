#include "coro/read_watch.hpp"

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#ifndef QUORUMD_PUBLIC_ASIO
#include <boost/asio/detail/reactor_op.hpp>
#endif

#include <poll.h>

#include <optional>
#include <utility>

namespace quorumd::coro {

class read_watch::state : public std::enable_shared_from_this<state> {
 public:
  state(loop& owner, int descriptor, registration& r)
      : loop_(owner)
      , descriptor_(descriptor)
      , registration_(r) {}

  void look() {
    if (is_stopped_) return;
    start();
    (void)is_readable();
  }

  void stop() {
    is_stopped_ = true;
    abort_waiter();
  }

  void wait(waiting_task t) {
    loop_.assert_here();
    if (is_stopped_) return loop_.ready().resume(std::move(t), boost::asio::error::operation_aborted);
    start();
    if (!is_empty_ && is_readable()) { // the loop's other sockets get their turn first
      return boost::asio::post(loop_.get_executor(), [&ready = loop_.ready(), w = std::move(t)]() mutable {
        ready.resume_from_socket(std::move(w), {});
      });
    }
    auto slot = boost::asio::get_associated_cancellation_slot(t);
    if (slot.is_connected()) slot.assign([this](boost::asio::cancellation_type) { abort_waiter(); });
    waiter_.emplace(std::move(t));
  }

  /// An error that came with the data causes no further change.
  void emptied() { is_empty_ = !has_failed_; }

#ifdef QUORUMD_PUBLIC_ASIO
  /// Nothing watches the socket between two waits, so this asks the kernel.
  [[nodiscard]] bool has_failed() {
    if (!is_stopped_) (void)is_readable();
    return has_failed_;
  }

  void take(boost::system::error_code why) {
    loop_.get_executor().on_work_started(); // Asio subtracts it after this handler
    is_started_ = false;
    if (waiter_) loop_.ready().resume_from_socket(take_waiter(), why);
  }

 private:
  /// Asio's wait outlasts a cancelled coroutine. It does not count as work, so it does not keep its loop from ending.
  void start() {
    if (std::exchange(is_started_, true)) return;
    registration_.when_readable({shared_from_this()});
    loop_.get_executor().on_work_finished();
  }
#else
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  using reactor = boost::asio::detail::reactor;

  /// An operation that only reports a change. Asio registers a socket for changes (EPOLLET), and arms it again only
  /// when an operation joins an empty queue. So two notices take turns: each change completes one, which then queues up
  /// after the other.
  struct notice : boost::asio::detail::reactor_op {
    explicit notice(int queue)
        : reactor_op(
              {}, [](reactor_op*) { return done_and_exhausted; }, &complete)
        , kind(queue) {}

    /// Without a scheduler, the loop is being destroyed.
    static void complete(void* scheduler, boost::asio::detail::operation* base, const boost::system::error_code&,
                         std::size_t) {
      auto& n = *static_cast<notice*>(base);
      const std::shared_ptr<state> s = std::move(n.queued_by);
      if (scheduler != nullptr) s->take(n);
    }

    const int kind;
    std::shared_ptr<state> queued_by;
  };

  void start() {
    if (std::exchange(is_started_, true)) return;
    for (notice* n : {&failure_, &first_, &second_}) queue(*n);
  }

  /// A queued notice does not count as work, so an open socket does not keep its loop from ending.
  void queue(notice& n) {
    n.queued_by = shared_from_this();
    reactor_.start_op(n.kind, descriptor_, registration_, &n, false, false);
    loop_.get_executor().on_work_finished();
  }

  void take(notice& n) {
    loop_.get_executor().on_work_started(); // Asio subtracts it after this handler
    if (is_stopped_ || n.ec_) return;
    is_empty_ = false;
    if (&n == &failure_) {
      has_failed_ = true;
      return; // an error or an end also completes a notice for reading, after this one
    }
    queue(n);
    if (waiter_) loop_.ready().resume_from_socket(take_waiter(), {});
  }
#endif

  bool is_readable() {
    pollfd p{.fd = descriptor_, .events = POLLIN, .revents = 0};
    is_empty_ = ::poll(&p, 1, 0) == 0;
    has_failed_ |= (p.revents & (POLLERR | POLLHUP)) != 0;
    return !is_empty_;
  }

  void abort_waiter() {
    if (waiter_) loop_.ready().resume(take_waiter(), boost::asio::error::operation_aborted);
  }

  waiting_task take_waiter() {
    waiting_task t = std::move(*waiter_);
    waiter_.reset();
    boost::asio::get_associated_cancellation_slot(t).clear(); // it refers to this object
    return t;
  }

  loop& loop_;
  const int descriptor_;
  registration& registration_;
#ifndef QUORUMD_PUBLIC_ASIO
  reactor& reactor_ = boost::asio::use_service<reactor>(loop_.get_executor().context());
  notice failure_{reactor::except_op};
  notice first_{reactor::read_op};
  notice second_{reactor::read_op};
#endif
  std::optional<waiting_task> waiter_;
  bool is_started_ = false;
  bool is_stopped_ = false;
  bool is_empty_ = true; ///< a notice will report whatever there is to read; the first one also reports the past
  bool has_failed_ = false;
};

#ifdef QUORUMD_PUBLIC_ASIO
void read_watch::wait_handler::operator()(boost::system::error_code why) const {
  watch->take(why);
}
#endif

read_watch::read_watch(loop& owner, int descriptor, registration& r)
    : state_(std::make_shared<state>(owner, descriptor, r)) {}

void read_watch::look() {
  state_->look();
}

void read_watch::stop() {
  state_->stop();
}

void read_watch::wait(waiting_task t) {
  state_->wait(std::move(t));
}

void read_watch::emptied() {
  state_->emptied();
}

bool read_watch::has_failed() const {
  return state_->has_failed();
}

} // namespace quorumd::coro
