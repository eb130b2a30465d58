#include "daemon/api/session/connection.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace quorumd::api {
namespace {

/// Written in one turn of the loop.
constexpr std::size_t write_bytes = std::size_t{256} * 1024;
/// The kernel takes only so many bytes that it has not sent. With more, a slow client would seem to read nothing for
/// seconds at a time.
constexpr std::size_t unsent_bytes_max = std::size_t{64} * 1024;
/// An applied command must be answered, so replies may exceed queue_bytes_max. A client whose socket takes nothing is
/// closed when they exceed it by this much.
constexpr std::size_t reply_slack = 2 * kv::reply_bytes_max;
/// How long a client may read nothing while the memory of all clients is nearly full.
constexpr auto unread_timeout = std::chrono::seconds(1);
/// A client that only pauses a call gets more time the less it holds: unread_timeout for so many bytes, up to a limit.
constexpr std::size_t paused_bytes = std::size_t{1} << 20;
constexpr std::size_t paused_timeout_factor_max = 5;
/// The time for which a client with too many unsent replies may take nothing.
constexpr auto stall_max = std::chrono::milliseconds(200);
/// How long a node that stops waits for the kernel to deliver a connection's last bytes.
constexpr auto delivery_max = std::chrono::seconds(2);
/// A socket has no event for the delivery of its last byte, so the connection polls.
constexpr auto delivery_check_interval = std::chrono::milliseconds(2);
/// How long a connection beyond limits.clients_max may ask for health.
constexpr auto health_only_for = std::chrono::seconds(10);
/// How long a guest may stay while slots for clients are scarce.
constexpr auto guest_timeout = std::chrono::seconds(2);
constexpr auto busy_guest_timeout = std::chrono::seconds(5); ///< it may wait for its log-in

} // namespace

connection::connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                       observer& watcher)
    : loop_(p.loop)
    , observer_(watcher)
    , service_(p, o, *this, s->remote())
    , stream_(std::move(s))
    , tls_(coro::as_secured(*stream_))
    , reading_(p.loop)
    , writing_(p.loop)
    , wake_(p.loop)
    , settled_(p.loop)
    , resume_(p.loop)
    , since_(p.loop.now()) {
  stream_->limit_unsent(unsent_bytes_max);
}

coro::task<void> connection::serve() {
  loop_.assert_here();
  stream_->heed_abort(); // a client that closed the connection may have sent its requests to another node since
  reading_.spawn(run_reader());
  writing_.spawn(run_writer());
  if (reads_always()) writing_.spawn(run_taking());
  co_await reading_.join();
  reading_ended();
  service_.submit(); // answers return the slots of the gathered requests
  // The answers refer to this object, so it stays until every request is answered.
  while (!settled()) co_await settled_.wait();
  writing_.cancel();
  co_await writing_.join();
  // The node stops, and the client may still send. A close would then discard the end of the last answer.
  const coro::time_point until = loop_.now() + delivery_max;
  while (stopped_ && !broken_ && stream_->undelivered_bytes() != 0 && loop_.now() < until)
    co_await loop_.timers().sleep_for(delivery_check_interval);
  wire::byte_buffer farewell;
  if (stopped_ && !broken_) encode_farewell(farewell);
  if (!farewell.empty()) (void)stream_->write_some(farewell.bytes()); // without it, the client only knows less
  QUORUMD_INVARIANT(service_.admission().idle(), "no request begins after the writer has ended");
  stream_->close();
  unsent_.release(); // a client may leave without having taken everything
}

void connection::stop_reading() {
  loop_.assert_here();
  stopped_ = true;
  reading_.cancel();
}

coro::task<void> connection::run_reader() {
  for (bool open = true; open;) {
    auto once = read_once();
    const bool goes_on = co_await std::move(once);
    open = goes_on;
  }
}

coro::task<std::optional<std::size_t>> connection::read_into(std::span<std::byte> into) {
  if (!std::exchange(all_read_, false)) {
    const auto n = stream_->read_some(into);
    if (n) {
      traffic_.current().received_bytes += *n;
      all_read_ = *n < into.size();
      service_.read_at(loop_.now());
      co_return *n;
    }
    if (n.error() == boost::asio::error::eof) co_return std::nullopt; // the client may still read answers
    if (n.error() != boost::asio::error::would_block) {
      break_off();
      co_return std::nullopt;
    }
  }
  co_await stream_->readable();
  co_return 0;
}

coro::task<void> connection::end_turn() {
  service_.submit();
  if (!out_.empty()) wake_.set();
  if (all_read_) co_return; // the reader waits for more bytes
  // Other connections of the loop get their turn, however fast this client sends.
  auto turn = boost::asio::post(loop_.get_executor(), coro::use_task);
  co_await std::move(turn);
}

coro::task<void> connection::run_taking() {
  for (;;) {
    co_await resume_.wait();
    resume_waiting();
    service_.submit();
    if (!out_.empty()) wake_.set();
  }
}

coro::task<void> connection::resumed() {
  co_await resume_.wait();
}

void connection::leave_if_evicted() {
  const auto why = broken_ ? std::nullopt : service_.rights().eviction();
  if (!why) return;
  observer_.bad_client(stream_->remote(), describe(*why));
  break_off();
}

void connection::replies_arrived() {
  leave_if_evicted(); // the replies may have data that the client may no longer see
  reply_batch came = take_replies();
  unsent_.absorb(std::move(came.memory));
  if (!broken_) fill_output();
  count_unsent();
  if (replies_unwritten_ == 0) replies_since_ = came.made_at;
  replies_unwritten_ += came.requests;
  if (came.dropped != 0) observer_.answers_dropped(stream_->remote(), came.dropped);
  resume_.set();
  if (broken_) drop_replies();
  if (too_slow()) close_as_slow();
  if (settled()) settled_.set();
  if (!out_.empty()) wake_.set();
}

void connection::capacity_freed() {
  resume_.set();
  if (settled()) settled_.set();
}

void connection::count_unsent() {
  const std::size_t before = unsent_.amount();
  unsent_.resize(out_.size() + held_back_bytes());
  if (unsent_.amount() < before) service_.reply_bytes_freed();
}

void connection::output_changed() {
  if (broken_) return drop_replies();
  count_unsent();
  if (!out_.empty()) wake_.set();
}

void connection::drop_replies() {
  drop_held_back();
  out_.clear();
  count_unsent();
}

coro::task<void> connection::run_writer() {
  for (;;) {
    co_await wake_.wait();
    co_await write_out();
    if (settled()) settled_.set();
  }
}

coro::task<void> connection::write_out() {
  std::size_t written = 0; // since the last turn of other connections
  while (!out_.empty()) {
    if (written >= write_bytes) { // other connections of the loop get their turn, however fast this client reads
      written = 0;
      auto turn = boost::asio::post(loop_.get_executor(), coro::use_task);
      co_await std::move(turn);
      continue;
    }
    const auto n = stream_->write_some(out_.bytes().first(std::min(out_.size(), write_bytes)));
    if (n) {
      traffic_.current().sent_bytes += *n;
      written += *n;
      out_.consume(*n);
      sent(*n);
      stalled_ = false;
      if (out_.empty()) fill_output();
      count_unsent();
      continue;
    }
    if (n.error() != boost::asio::error::would_block) {
      break_off();
      co_return;
    }
    if (!std::exchange(stalled_, true)) stalled_since_ = loop_.now();
    if (too_slow()) {
      close_as_slow();
      co_return;
    }
    co_await stream_->writable();
  }
  if (std::size_t n = std::exchange(replies_unwritten_, 0))
    service_.metrics().reply.record(loop_.now() - replies_since_, n);
}

/// The kernel takes little at a time, so every client stalls now and then. One that reads goes on within moments.
bool connection::too_slow() {
  if (!stalled_) return false;
  const std::size_t most = service_.options().queue_bytes_max + reply_slack;
  const std::size_t held = service_.budget().reply_bytes.used();
  return held > 2 * most || (held > most && loop_.now() - stalled_since_ >= stall_max);
}

/// Whether the client does not read, and other clients need the memory.
bool connection::blocks_replies(coro::time_point now) {
  if (!service_.shared().reply_bytes.is_nearly_full()) return false;
  if (stalled_ && now - stalled_since_ >= unread_timeout) return true;
  if (now - asked_if_held_up_ < unread_timeout) return false;
  const bool was_short_before = now - std::exchange(asked_if_held_up_, now) < 3 * unread_timeout;
  if (!is_held_up() || !was_short_before) held_up_since_ = now;
  const std::size_t factor =
      std::clamp<std::size_t>(paused_bytes / (service_.budget().reply_bytes.used() + 1), 1, paused_timeout_factor_max);
  return now - held_up_since_ >= unread_timeout * static_cast<int>(factor);
}

void connection::close_as_slow() {
  observer_.slow_client(stream_->remote(), service_.budget().reply_bytes.used());
  break_off();
}

std::optional<connection::overdue> connection::close_reason(coro::time_point now) {
  if (!heard_ && now - since_ >= service_.options().handshake_timeout) return overdue::first_request;
  return std::nullopt;
}

bool connection::is_in_the_way(coro::time_point now) {
  return service_.rights().guest().is_guest() &&
         now - since_ >= (service_.admission().has_requests() ? busy_guest_timeout : guest_timeout);
}

void connection::check_deadlines(coro::time_point now, bool crowded) {
  loop_.assert_here();
  traffic_.at(now).requests += service_.admission().take_arrived();
  leave_if_evicted();
  if (broken_) return;
  // A watch sends nothing more, and this member may know its user by now. A node that stops may never answer.
  // Once the writer is cancelled, serve() waits for no further answer.
  if (!stopped_ && !writing_.cancelled()) service_.rights().meet(service_.rights().guest().last_shown());
  if (const auto what = close_reason(now)) {
    observer_.bad_client(stream_->remote(), what == overdue::first_request
                                                ? "it sent no complete request within limits.handshake_timeout"
                                            : what == overdue::request ? "it did not complete a request in time"
                                                                       : "it did not complete a large request in time");
    break_off();
  } else if (too_slow() || blocks_replies(now)) {
    close_as_slow();
  } else if (service_.options().only_health && now - since_ >= health_only_for) {
    break_off();
  } else if (service_.admission().has_overdrawn() || (crowded && is_in_the_way(now))) {
    observer_.bad_client(stream_->remote(),
                         "other clients need its place or memory, and this member knows no role of it");
    break_off();
  } else if (tls_ != nullptr && tls_->revoked()) {
    observer_.bad_client(stream_->remote(), "its certificate was revoked, or a CA above it was");
    break_off();
  }
  // Other clients may have returned memory.
  service_.unblock_replies();
  resume_.set();
}

client::client_row connection::row() {
  client::client_row r = profile().row();
  r.queued_bytes = service_.budget().request_bytes.used() + service_.budget().reply_bytes.used();
  traffic_.current().requests += service_.admission().take_arrived();
  traffic_.read(loop_.now(), [&r](const traffic& t, double to_rate) {
    r.requests += static_cast<double>(t.requests) * to_rate;
    r.received_bytes += static_cast<double>(t.received_bytes) * to_rate;
    r.sent_bytes += static_cast<double>(t.sent_bytes) * to_rate;
  });
  return r;
}

void connection::dismiss(const std::string& why) {
  if (broken_) return;
  observer_.bad_client(stream_->remote(), why);
  break_off();
}

void connection::break_off() {
  loop_.assert_here();
  broken_ = true;
  service_.outbox().client_gone();
  drop_replies();
  reading_.cancel();
  if (settled()) settled_.set();
}

} // namespace quorumd::api
