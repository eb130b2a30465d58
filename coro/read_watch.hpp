#pragma once

#include "coro/loop.hpp"
#include "coro/run_queue.hpp"

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/version.hpp>

#include <memory>

// Add a version only after the tests coro/pool and clients/system_calls have passed with its private interface.
#if !defined(QUORUMD_PUBLIC_ASIO) && BOOST_VERSION != 108100 && BOOST_VERSION != 108300
#define QUORUMD_PUBLIC_ASIO
#endif
#ifndef QUORUMD_PUBLIC_ASIO
#include <boost/asio/detail/reactor.hpp>
#endif

namespace quorumd::coro {

/// Remembers whether a socket has something to read, and wakes the coroutine that waits for it. Asio's own wait arms
/// the socket again each time, which costs one or two system calls. This class uses Asio's private interface instead,
/// if the version of Boost is a tested one. Belongs to the socket's loop.
class read_watch {
  class state;

 public:
#ifdef QUORUMD_PUBLIC_ASIO
  struct wait_handler {
    void operator()(boost::system::error_code why) const;
    std::shared_ptr<state> watch;
  };

  /// Asio's own wait, for a socket of any protocol.
  class registration {
   public:
    virtual ~registration() = default;
    virtual void when_readable(wait_handler h) = 0;
  };

  template <class Protocol>
  class socket : public boost::asio::basic_stream_socket<Protocol, executor>, registration {
   public:
    using base = boost::asio::basic_stream_socket<Protocol, executor>;
    explicit socket(base s)
        : base(std::move(s)) {}
    [[nodiscard]] registration& registered() { return *this; }

   private:
    void when_readable(wait_handler h) override { this->async_wait(base::wait_read, std::move(h)); }
  };
#else
  using registration = boost::asio::detail::reactor::per_descriptor_data;

  /// A socket that shows its registration in the loop.
  template <class Protocol>
  class socket : public boost::asio::basic_stream_socket<Protocol, executor> {
   public:
    using base = boost::asio::basic_stream_socket<Protocol, executor>;
    explicit socket(base s)
        : base(std::move(s)) {}
    [[nodiscard]] registration& registered() { return this->impl_.get_implementation().reactor_data_; }
  };
#endif

  /// Call stop() before the socket closes.
  read_watch(loop& owner, int descriptor, registration& r);
  read_watch(const read_watch&) = delete;
  read_watch& operator=(const read_watch&) = delete;
  ~read_watch() { stop(); }

  /// Begins to watch, as the first wait does, and asks the kernel at once whether the socket has failed.
  void look();
  /// Aborts the waiting coroutine, and all later ones.
  void stop();
  /// Continues the coroutine when a read will not block.
  void wait(waiting_task t);
  /// A read has left neither data nor an end in the socket.
  void emptied();
  /// Whether the socket has reported an error or the end of both directions. Urgent data may count too. A waiting
  /// coroutine continues only after this is known.
  [[nodiscard]] bool has_failed() const;

 private:
  std::shared_ptr<state> state_; ///< Asio returns its operations after the socket has closed
};

} // namespace quorumd::coro
