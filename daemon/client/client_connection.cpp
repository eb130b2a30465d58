#include "daemon/client/client.hpp"

#include <boost/asio/error.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <format>
#include <utility>

// The client's connection: dialing, hello, reading, writing, and moving to another endpoint.
namespace quorumd::client {
namespace {

/// The ids of the hello and the log-in. Calls have ids from 2^24 on.
constexpr std::uint64_t hello_id = 1;
constexpr std::uint64_t log_in_id = 2;
/// A log-in takes a tenth of a second of a processor, and others may be before it.
constexpr std::chrono::seconds log_in_limit{10};
constexpr std::chrono::milliseconds log_in_margin{500};
/// Maximum redirects in a row, in case servers redirect in circles.
constexpr unsigned redirects_max = 3;

/// Whether the reply has views into its frame.
bool has_views(const client_reply& r) {
  const auto* done = std::get_if<kv::reply>(&r.body);
  if (done == nullptr) return true;
  if (const auto* p = std::get_if<kv::put_reply>(&done->body)) return p->prev.has_value();
  if (const auto* d = std::get_if<kv::delete_range_reply>(&done->body)) return !d->prev.empty();
  return std::holds_alternative<kv::txn_reply>(done->body) || std::holds_alternative<kv::lease_answer>(done->body) ||
         std::holds_alternative<kv::auth_answer>(done->body);
}

/// Whether the server stops, and has answered every request that it has read.
bool is_farewell(const client_reply& r) {
  const auto* e = std::get_if<client_error>(&r.body);
  return r.id == 0 && e != nullptr && e->code == request_errc::shutting_down;
}

/// Writes the greeting into an empty buffer, so that it ends at a word boundary: frames are built in place.
void greet_keyspace(byte_buffer& out, std::string_view keyspace) {
  std::string greeting = greeting_for_keyspace(keyspace);
  if (greeting.empty()) return;
  const std::size_t padding = sizeof(std::uint64_t) - greeting.size() % sizeof(std::uint64_t);
  greeting.insert(0, padding, '\0');
  out.append(std::as_bytes(std::span(greeting)));
  out.consume(padding);
}

} // namespace

coro::task<void> client::run_connection() {
  for (;;) {
    while (!wanted()) co_await demand_.wait();
    const client_endpoint to = redirect_ ? *redirect_ : options_.endpoints[next_];
    why_lost_.clear();
    log_in_error_ = {};
    turned_away_ = request_errc::none;
    std::string failure = co_await establish(to);
    if (!failure.empty()) {
      lose_connection(failure);
      dial_failed(to, failure);
      if (rounds_ != 0 && failed_in_round_ == 0) {
        const coro::time_point never = coro::time_point::max();
        co_await back_off(rounds_, never);
      }
      continue;
    }
    std::string lost = co_await read_replies();
    lose_connection(lost);
  }
}

/// Time limit for dialing. If there is another endpoint, the earliest deadline determines it.
std::chrono::milliseconds client::dial_limit() {
  if (!has_alternative() || options_.far) return options_.connect_timeout;
  coro::time_point first = coro::time_point::max();
  calls_.for_each_open([&](const client_call& c) {
    if (c.end == call_end::none) first = std::min(first, c.deadline);
  });
  if (first == coro::time_point::max()) return options_.connect_timeout;
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(first - loop_.now());
  if (!redials()) return share_of(left);
  // The only server may be far or slow. So the first dial has the whole time, and each further round has more.
  if (counters_.connections == 0) return options_.connect_timeout;
  return std::min(share_of(left) * (1 << std::min(rounds_, 6U)), options_.connect_timeout);
}

/// Returns an empty text, or why there is no connection.
coro::task<std::string> client::establish(client_endpoint to) {
  boost::system::result<std::unique_ptr<coro::stream>> made = boost::system::error_code();
  const std::chrono::milliseconds limit = dial_limit();
  if (to.socket_path.empty()) {
    made = co_await network_.connect(loop_, to.tcp, limit);
  } else {
    made = co_await network_.connect_local(loop_, to.socket_path);
  }
  if (made.has_error()) co_return note_stream_error(made.error());
  stream_ = std::move(*made);
  reader_ = wire::frame_reader(client_reply_frame_max);
  out_.clear();
  enqueued_bytes_ = 0;
  written_bytes_ = 0;
  given_up_ = false;
  heard_farewell_ = false;
  owes_answer_ = false;
  current_ = to;
  endpoint_name_ = to.name();
  hello_deadline_ = loop_.now() + limit;
  sweep_wanted_.set();
  token_ = options_.token ? options_.token() : std::string();
  greet_keyspace(out_, options_.keyspace);
  encode_request(out_, hello_id, limit,
                 client_hello{.software = options_.software, .bulk = options_.bulk, .token = token_});
  enqueued_bytes_ = out_.size();
  if (!flush(*stream_)) output_.set();
  std::string failure = co_await await_hello();
  if (failure.empty() && !options_.user.empty()) failure = co_await log_in(limit);
  hello_deadline_.reset();
  if (!failure.empty()) co_return failure;

  up_ = true;
  refresh_token(); // it may have changed during the hello
  redirect_.reset();
  rounds_ = 0;
  failed_in_round_ = 0;
  failures_.clear();
  causes_ = {};
  ++counters_.connections;
  calls_.for_each_open([this](client_call& c) {
    if (!c.encoded) complete(c, call_end::connected);
  });
  wake_ready();
  co_return std::string();
}

coro::task<std::string> client::log_in(std::chrono::milliseconds limit) {
  // A member that is cut off or frozen must leave time for the others. Each further round waits longer for a busy one.
  const bool has_others = (options_.patient && options_.endpoints.size() > 1) ||
                          (options_.lasting && has_alternative() && counters_.connections != 0);
  const std::chrono::milliseconds patience =
      has_others
          ? std::min<std::chrono::milliseconds>((limit + log_in_margin) * (1 << std::min(rounds_, 5U)), log_in_limit)
          : log_in_limit;
  hello_deadline_ = loop_.now() + patience;
  const auto send = [this](std::uint64_t id, std::chrono::milliseconds most, const auto& body) {
    const std::size_t before = out_.size();
    encode_request(out_, id, most, body);
    enqueued_bytes_ += out_.size() - before;
    if (!flush(*stream_)) output_.set();
  };
  send(log_in_id, patience,
       password_request{.what = password_use::log_in, .name = options_.user, .password = options_.password});
  std::string failure = co_await await_hello();
  if (!failure.empty() || token_.empty()) co_return failure;
  hello_deadline_ = loop_.now() + limit;
  send(hello_id, limit, client_hello{.software = options_.software, .bulk = options_.bulk, .token = token_});
  failure = co_await await_hello();
  co_return failure;
}

void client::refresh_token() {
  if (!up_ || !options_.token) return;
  std::string newest = options_.token();
  if (newest == token_) return;
  token_ = std::move(newest);
  ++token_changes_;
  repeat_hello();
}

/// No call waits for the answer.
void client::repeat_hello() {
  const std::size_t before = out_.size();
  encode_request(out_, hello_id, options_.connect_timeout,
                 client_hello{.software = options_.software, .bulk = options_.bulk, .token = token_});
  enqueued_bytes_ += out_.size() - before;
  output_.set();
}

/// The answer to a hello, or to a log-in.
coro::task<std::string> client::await_hello() {
  for (;;) {
    auto frame = reader_.next();
    if (frame.has_error())
      co_return std::format("the server does not speak quorumd's client protocol: {}", frame.error().what());
    if (*frame) {
      auto reply = decode_reply(**frame);
      if (reply.has_error())
        co_return std::format("the server does not speak quorumd's client protocol: {}", reply.error().what());
      const auto* done = std::get_if<kv::reply>(&reply->body);
      if (const auto* entered = done == nullptr ? nullptr : std::get_if<kv::log_in_reply>(&done->body)) {
        token_ = entered->token;
        co_return std::string();
      }
      const auto* e = std::get_if<client_error>(&reply->body);
      if (e != nullptr && e->code == request_errc::store) {
        token_.clear();
        if (e->store.code() == kv::errc::auth_is_off) co_return std::string();
        log_in_error_ = e->store;
        causes_.log_in_failed = true;
        co_return std::format("the log-in as '{}' failed: {}", options_.user, e->store.message());
      }
      if (e != nullptr) co_return note_error(reply->id, *e);
      const auto* hello = std::get_if<hello_reply>(&reply->body);
      if (hello == nullptr) co_return std::string("the server did not answer the hello");
      server_ = {std::string(hello->node_name), std::string(hello->cluster_name), hello->cluster, hello->boot,
                 hello->hotstuff};
      co_return std::string();
    }
    const std::shared_ptr<coro::stream> s = stream_;
    const bool open = co_await wait_readable(s);
    if (!open) co_return why_lost_.empty() ? std::string("the connection was closed") : why_lost_;
    std::string failure = take_bytes();
    if (!failure.empty()) co_return failure;
  }
}

/// Notes the error, and returns its text. An error with id 0 concerns the connection itself.
std::string client::note_error(std::uint64_t id, const client_error& e) {
  if (id == 0 && e.code == request_errc::denied) causes_.is_denied = true;
  if (id == 0 && (e.code == request_errc::refused || e.code == request_errc::denied)) turned_away_ = e.code;
  return std::string(name_of(e.code)) + (e.text.empty() ? "" : ": ") + std::string(e.text);
}

/// Reads replies until the connection ends. Returns why it ended.
coro::task<std::string> client::read_replies() {
  for (;;) {
    std::string failure = take_frames();
    wake_ready();
    finish_move();
    if (!failure.empty()) co_return failure;
    const std::shared_ptr<coro::stream> s = stream_;
    const bool open = co_await wait_readable(s);
    if (!open) co_return why_lost_.empty() ? std::string("the connection was closed") : why_lost_;
    failure = take_bytes();
    if (!failure.empty()) {
      take_frames(); // replies that arrived before the end are valid
      co_return failure;
    }
  }
}

coro::task<bool> client::wait_readable(std::shared_ptr<coro::stream> s) {
  try {
    co_await s->readable();
  } catch (const boost::system::system_error&) {
    if (tasks_.cancelled()) throw;
    co_return false; // this client closed the connection
  }
  co_return true;
}

std::string client::take_bytes() {
  const auto n = stream_->read_some(reader_.prepare());
  if (n.has_value()) {
    reader_.commit(*n);
    counters_.bytes += *n;
    owes_answer_ = false;
    heard_at_ = loop_.now();
    probe_deadline_.reset();
    return {};
  }
  if (n.error() == boost::asio::error::would_block) return {};
  if (n.error() == boost::asio::error::eof)
    return up_ ? "the server closed the connection"
               : "the server closed the connection without an answer. Perhaps this is the port for members "
                 "(listen.peer). Use the one for clients (listen.client). If it expects TLS, name its CA with --cacert";
  return std::format("the connection broke: {}", note_stream_error(n.error()));
}

std::string client::take_frames() {
  for (;;) {
    auto frame = reader_.next();
    if (frame.has_error()) return std::format("the server sent invalid data: {}", frame.error().what());
    if (!*frame) return {};
    auto reply = decode_reply(**frame);
    if (reply.has_error()) return std::format("the server sent invalid data: {}", reply.error().what());
    if (is_farewell(*reply)) {
      heard_farewell_ = true;
      return "the server is shutting down";
    }
    take_reply(std::move(*reply));
  }
}

void client::take_reply(client_reply reply) {
  if (const auto* hello = std::get_if<hello_reply>(&reply.body); hello != nullptr && hello->lacks_quorum)
    sent_away_.emplace();
  client_call* const c = calls_.find(reply.id);
  if (c == nullptr || !c->encoded || c->end != call_end::none) return; // the call has ended without it
  if (c->direct) {
    if (const auto* e = std::get_if<client_error>(&reply.body)) {
      c->code = e->code;
      if (wire::worth_retrying(e->code) && e->code != request_errc::overloaded) sent_away_ = std::string(e->leader);
    } else {
      redirects_ = 0;
    }
  } else {
    if (has_views(reply)) c->bytes = reader_.share();
    c->reply = std::move(reply);
  }
  const coro::time_point now = loop_.now();
  const bool well_in_time = c->leave_at != coro::time_point::max() && now - c->sent_at < c->leave_at - now;
  if (well_in_time) silences_ -= std::min(silences_, options_.endpoints.size());
  complete(*c, call_end::replied);
}

/// Writes the output buffer. Returns false if the kernel accepts no more data now.
bool client::flush(coro::stream& s) {
  while (!out_.empty()) {
    const auto n = s.write_some(out_.bytes());
    ++counters_.writes;
    if (n.has_error()) {
      if (n.error() == boost::asio::error::would_block) return false;
      why_lost_ = std::format("the connection broke: {}", note_stream_error(n.error()));
      out_.clear();
      return true; // the reader ends the connection after it has read the remaining replies
    }
    out_.consume(*n);
    written_bytes_ += *n;
    counters_.bytes += *n;
    if (!owes_answer_) heard_at_ = loop_.now(); // the kernel of a frozen server takes bytes too
    owes_answer_ = owes_answer_ || out_.empty();
  }
  return true;
}

coro::task<void> client::run_writer() {
  for (;;) {
    co_await output_.wait();
    while (stream_ != nullptr && !out_.empty()) {
      const std::shared_ptr<coro::stream> s = stream_;
      if (flush(*s)) break;
      try {
        co_await s->writable();
      } catch (const boost::system::system_error&) {
        if (tasks_.cancelled()) throw;
      }
    }
  }
}

/// Returns the error's text.
std::string client::note_stream_error(const boost::system::error_code& e) {
  if (!up_) causes_.of_streams.push_back(e);
  return e.message();
}

void client::dial_failed(const client_endpoint& at, const std::string& why) {
  const std::string failure = std::format("{}: {}", at.name(), why);
  // Every other member would refuse it too.
  const bool is_final = call_error::is_refused_log_in(log_in_error_) || turned_away_ != request_errc::none;
  if (is_final) causes_.of_streams.clear(); // the text names only this endpoint too
  if (std::exchange(redirect_, std::nullopt) && !is_final) {
    last_failure_ = failure;
    last_causes_ = std::exchange(causes_, {});
    return;
  }
  failures_ = is_final || failures_.empty() ? failure : std::format("{}; {}", failures_, failure);
  next_ = (next_ + 1) % options_.endpoints.size();
  if (++failed_in_round_ < options_.endpoints.size() && !is_final) return;
  last_failure_ = std::exchange(failures_, {});
  last_causes_ = std::exchange(causes_, {});
  failed_in_round_ = 0;
  ++rounds_;
  if (options_.patient && !is_final) return;
  calls_.for_each_open([this](client_call& c) { complete(c, call_end::unreachable); });
  wake_ready();
}

void client::lose_connection(const std::string& why) {
  const bool was_up = std::exchange(up_, false);
  const bool moved = std::exchange(moving_, false);
  hello_deadline_.reset();
  why_lost_ = why;
  if (stream_ != nullptr) close_stream();
  stream_.reset();
  out_.clear();
  if (was_up && !moved && current_ == options_.endpoints[next_]) next_ = (next_ + 1) % options_.endpoints.size();
  calls_.for_each_open([this](client_call& c) {
    if (!c.encoded || c.end != call_end::none) return;
    // A request of which only a part arrived has no effect.
    const bool arrived = c.frame_end <= written_bytes_ && !heard_farewell_;
    if (c.direct) c.code = arrived ? request_errc::unknown : request_errc::not_applied;
    complete(c, arrived ? call_end::lost : call_end::unsent);
  });
  wake_ready();
}

/// Moves to the leader that the server named, when no request is in flight.
void client::follow(std::string_view leader) {
  if (moving_ || !up_ || leader == endpoint_name_ || redirects_ >= redirects_max) return;
  auto at = coro::parse_endpoint(leader);
  if (!at || at->port == 0) return;
  ++redirects_;
  move_to(client_endpoint{std::move(*at), {}});
}

/// Dials `first` when no request is in flight. Without it, or if that fails, the client continues with its endpoints.
void client::move_to(std::optional<client_endpoint> first) {
  if (moving_ || !up_) return;
  redirect_ = std::move(first);
  moving_ = true;
  finish_move();
}

/// Moves to the next endpoint, when no request is in flight.
void client::move_on() {
  const auto& all = options_.endpoints;
  if (moving_ || !up_ || !has_alternative()) return;
  if (all[next_] == current_) next_ = (next_ + 1) % all.size();
  if (all[next_] == current_ && !redials()) return;
  moving_ = true;
  finish_move();
}

void client::finish_move() {
  if (!moving_ || in_flight_ != 0 || stream_ == nullptr) return;
  why_lost_ = "the client moved to another endpoint";
  close_stream();
}

} // namespace quorumd::client
