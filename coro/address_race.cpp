#include "coro/address_race.hpp"

#include "coro/event.hpp"

#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/error.hpp>

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::coro {
namespace {

/// A connection to a local port on which no process listens may get the same port as its source. TCP then connects the
/// socket to itself.
bool connected_to_itself(const tcp_socket& s) {
  boost::system::error_code error;
  const auto here = s.local_endpoint(error);
  if (error) return false;
  return here == s.remote_endpoint(error) && !error;
}

/// Its handlers do not own it, so its destruction ends all attempts.
class address_race : public std::enable_shared_from_this<address_race> {
 public:
  using error_code = boost::system::error_code;

  address_race(loop& owner, std::uint16_t port)
      : ended(owner)
      , owner_(owner)
      , port_(port)
      , limit_(owner.get_executor())
      , pause_(owner.get_executor()) {}

  void start(name_lookups& names, const std::string& host, duration timeout) {
    limit_.expires_after(timeout);
    limit_.async_wait([weak = weak_from_this()](error_code) {
      if (const auto self = weak.lock()) self->finish(error_code(boost::asio::error::timed_out));
    });
    error_code is_name;
    const auto address = boost::asio::ip::make_address(host, is_name);
    if (!is_name) return begin({.error = {}, .found = {address}}); // so it does not wait for other look-ups
    lookup_ = names.start(owner_, host, [weak = weak_from_this()](const name_lookups::outcome& o) {
      if (const auto self = weak.lock()) self->begin(o);
    });
  }

  event ended;
  std::optional<boost::system::result<tcp_socket>> outcome;

 private:
  using timer = boost::asio::basic_waitable_timer<std::chrono::steady_clock,
                                                  boost::asio::wait_traits<std::chrono::steady_clock>, executor>;
  static constexpr std::chrono::milliseconds head_start{250};
  static constexpr std::ptrdiff_t sockets_max = 8;

  void begin(const name_lookups::outcome& o) {
    if (o.found.empty()) return finish(o.error ? o.error : error_code(boost::asio::error::host_not_found));
    addresses_ = o.found;
    for (auto at = addresses_.begin() + 1; at != addresses_.end(); ++at) {
      const auto other = std::find_if(at, addresses_.end(), [&](const auto& a) { return a.is_v4() != at[-1].is_v4(); });
      if (other == addresses_.end()) break;
      std::rotate(at, other, other + 1);
    }
    try_next();
  }

  void try_next() {
    const std::size_t i = sockets_.size();
    if (outcome || i == addresses_.size()) return;
    if (std::ranges::count_if(sockets_, &tcp_socket::is_open) == sockets_max)
      give_up(*std::ranges::find_if(sockets_, &tcp_socket::is_open));
    sockets_.emplace_back(owner_.get_executor())
        .async_connect({addresses_[i], port_}, [weak = weak_from_this(), i](error_code why) {
          if (const auto self = weak.lock()) self->attempt_ended(self->sockets_[i], why);
        });
    ::fcntl(sockets_.back().native_handle(), F_SETFD, FD_CLOEXEC); // a child must not inherit a log-in
    const auto left = static_cast<std::int64_t>(addresses_.size() - i);
    if (left == 1) return;
    pause_.expires_after(std::min<duration>(head_start, (limit_.expiry() - timer::clock_type::now()) / left));
    pause_.async_wait([weak = weak_from_this()](error_code cancelled) {
      if (const auto self = weak.lock(); self && !cancelled) self->try_next();
    });
  }

  void attempt_ended(tcp_socket& s, error_code why) {
    const bool was_given_up = why == boost::asio::error::operation_aborted || (!why && !s.is_open());
    if (was_given_up) why = boost::asio::error::timed_out;
    if (!why && connected_to_itself(s)) why = boost::asio::error::connection_refused;
    if (!why) return finish(std::move(s));
    give_up(s);
    // A refusal says more than the error of a family that this machine lacks.
    if (!error_ || why == boost::asio::error::connection_refused) error_ = why;
    if (++failed_ == addresses_.size()) return finish(error_);
    if (!was_given_up) try_next();
  }

  static void give_up(tcp_socket& s) {
    error_code ignored;
    s.close(ignored);
  }

  void finish(boost::system::result<tcp_socket> r) {
    if (outcome) return;
    outcome.emplace(std::move(r));
    ended.set();
  }

  loop& owner_;
  const std::uint16_t port_;
  timer limit_;
  timer pause_; ///< until the next attempt
  std::unique_ptr<name_lookups::ticket> lookup_;
  std::vector<boost::asio::ip::address> addresses_;
  std::deque<tcp_socket> sockets_; ///< one for each address that has started
  std::size_t failed_ = 0;
  error_code error_;
};

} // namespace

task<boost::system::result<tcp_socket>> race_addresses(loop* owner, name_lookups* names, endpoint to,
                                                       duration timeout) {
  const auto race = std::make_shared<address_race>(*owner, to.port);
  race->start(*names, to.host, timeout);
  while (!race->outcome) co_await race->ended.wait();
  co_return std::move(*race->outcome);
}

} // namespace quorumd::coro
