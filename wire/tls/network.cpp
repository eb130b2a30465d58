#include "wire/tls/network.hpp"

#include "coro/task_group.hpp"
#include "wire/tls/error.hpp"
#include "wire/tls/secure_stream.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>

#include <exception>
#include <format>
#include <utility>

namespace quorumd::tls {
namespace {

using boost::system::error_code;
using boost::system::result;
using stream_ptr = std::unique_ptr<coro::stream>;

class secure_acceptor final : public coro::acceptor {
 public:
  secure_acceptor(std::unique_ptr<coro::acceptor> below, std::shared_ptr<const live_context> server,
                  handshake_workers* workers, bool or_plain)
      : below_(std::move(below))
      , server_(std::move(server))
      , workers_(workers)
      , or_plain_(or_plain) {}

  coro::task<result<stream_ptr>> accept(coro::loop& owner) override {
    auto come = below_->accept(owner);
    result<stream_ptr> accepted = co_await std::move(come);
    if (!accepted) co_return accepted;
    secure_stream::options o{
        .context = server_, .worker = workers_ != nullptr ? &workers_->next() : nullptr, .or_plain = or_plain_};
    co_return stream_ptr(std::make_unique<secure_stream>(owner, std::move(*accepted), std::move(o)));
  }
  void close() override { below_->close(); }
  [[nodiscard]] coro::endpoint local() const override { return below_->local(); }

 private:
  const std::unique_ptr<coro::acceptor> below_;
  const std::shared_ptr<const live_context> server_;
  handshake_workers* const workers_;
  const bool or_plain_;
};

/// Closes the stream when the time is over; its handshake then ends.
coro::task<void> close_at(coro::loop* l, coro::time_point until, coro::stream* s, bool* late) {
  co_await l->timers().sleep_until(until);
  *late = true;
  s->close();
}

/// `s` is the caller's, who waits.
coro::task<error_code> shake_hands_until(coro::loop* l, secure_stream* s, coro::time_point until) {
  const bool throws = co_await boost::asio::this_coro::throw_if_cancelled();
  bool late = false;
  coro::task_group limit(*l);
  limit.spawn(close_at(l, until, s, &late));
  auto greeting = s->shake_hands();
  error_code error;
  std::exception_ptr cancelled;
  try {
    error = co_await std::move(greeting);
  } catch (const boost::system::system_error&) { // closed by the limit, or cancelled
    cancelled = std::current_exception();
  }
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  limit.cancel();
  auto ended = limit.join();
  co_await std::move(ended);
  co_await boost::asio::this_coro::throw_if_cancelled(throws);
  if (late) co_return boost::asio::error::make_error_code(boost::asio::error::timed_out);
  if (cancelled) std::rethrow_exception(cancelled);
  co_return error;
}

/// Whether that may be an end without TLS, which closes when it sees a handshake, or answers in its own protocol.
bool may_be_plain(const error_code& e) {
  return e == errc::ended || e == boost::asio::error::connection_reset || is_no_record(e);
}

} // namespace

handshake_workers::handshake_workers(std::size_t threads, const std::string& name, coro::thread_worker::priority p) {
  for (std::size_t i = 0; i < threads; ++i)
    workers_.push_back(std::make_unique<handshake_worker>(std::format("{}-{}", name, i), p));
}

handshake_worker& handshake_workers::next() {
  return *workers_[turn_.fetch_add(1, std::memory_order_relaxed) % workers_.size()];
}

std::unique_ptr<coro::acceptor> secure(std::unique_ptr<coro::acceptor> below,
                                       std::shared_ptr<const live_context> server, handshake_workers* workers,
                                       bool or_plain) {
  return std::make_unique<secure_acceptor>(std::move(below), std::move(server), workers, or_plain);
}

secure_network::secure_network(coro::network& below, options o)
    : below_(below)
    , options_(std::move(o)) {}

coro::task<result<stream_ptr>> secure_network::connect(coro::loop& owner, coro::endpoint to, coro::duration timeout) {
  const coro::time_point until = owner.now() + timeout;
  auto dialing = below_.connect(owner, to, timeout);
  result<stream_ptr> dialed = co_await std::move(dialing);
  const bool is_plain = to.scheme == coro::scheme::unsaid ? options_.usually_plain : to.scheme == coro::scheme::plain;
  if (!dialed || !options_.client || (options_.follows_schemes && is_plain)) co_return dialed;
  handshake_workers* const workers = options_.dial_workers != nullptr ? options_.dial_workers : options_.workers;
  secure_stream::options o{.context = options_.client,
                           .worker = workers != nullptr ? &workers->next() : nullptr,
                           .host = options_.names_host ? to.certified_host() : std::string()};
  auto secured = std::make_unique<secure_stream>(owner, std::move(*dialed), std::move(o));
  auto greeting = shake_hands_until(&owner, secured.get(), until);
  const error_code error = co_await std::move(greeting);
  if (!error) co_return stream_ptr(std::move(secured));
  secured.reset();
  if (!options_.or_plain || !may_be_plain(error)) co_return error;
  auto again = below_.connect(owner, to, until - owner.now());
  result<stream_ptr> plain = co_await std::move(again);
  co_return plain;
}

coro::task<result<stream_ptr>> secure_network::connect_local(coro::loop& owner, std::string path) {
  return below_.connect_local(owner, std::move(path));
}

result<std::unique_ptr<coro::acceptor>> secure_network::listen(coro::loop& owner, coro::endpoint at) {
  const bool is_plain = at.scheme == coro::scheme::plain;
  auto listening = below_.listen(owner, std::move(at));
  if (!listening || !options_.server || is_plain) return listening;
  return secure(std::move(*listening), options_.server, options_.workers, options_.or_plain);
}

result<std::unique_ptr<coro::acceptor>> secure_network::listen_local(coro::loop& owner, const std::string& path) {
  return below_.listen_local(owner, path);
}

} // namespace quorumd::tls
