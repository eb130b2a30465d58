#include "wire/tls/secure_stream.hpp"

#include "coro/task_group.hpp"
#include "wire/host_names.hpp"
#include "wire/stray_http.hpp"
#include "wire/tls/chain_rules.hpp"
#include "wire/tls/culprits.hpp"
#include "wire/tls/error.hpp"
#include "wire/tls/openssl.hpp"
#include "wire/tls/server_name.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <cstring>
#include <utility>

namespace quorumd::tls {
namespace {

using boost::system::error_code;
using boost::system::result;

constexpr std::size_t greeting_read_bytes = std::size_t{4} * 1024;
/// Limit of the bytes that a client sends during the handshake. Go takes no message above 64 KiB.
constexpr std::size_t greeting_bytes_max = std::size_t{128} * 1024;
/// Encrypted with one call: several records leave in one write.
constexpr std::size_t write_bytes_max = std::size_t{128} * 1024;
/// Limit of the bytes that OpenSSL answers by itself while the other end reads nothing.
constexpr std::size_t answers_bytes_max = std::size_t{64} * 1024;
/// The first byte of every TLS connection.
constexpr std::byte handshake_record{0x16};

/// Records of one write_some(), for the moment between OpenSSL and the socket. One a thread: the memory stays warm.
wire::byte_buffer& records_of_this_thread() {
  static thread_local wire::byte_buffer records;
  return records;
}

/// Also those that describe() leaves out.
bool has_host_names(const X509* c) {
  const names_ptr names(static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(c, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i)
    if (const int type = sk_GENERAL_NAME_value(names.get(), i)->type; type == GEN_DNS || type == GEN_IPADD) return true;
  return false;
}

} // namespace

/// OpenSSL reads and writes through these instead of a socket.
struct secure_stream::callbacks {
  static int write(BIO* b, const char* data, int n) {
    auto& s = *static_cast<secure_stream*>(BIO_get_data(b));
    BIO_clear_retry_flags(b);
    if (s.out_ == &s.unsent_ && s.unsent_.size() > answers_bytes_max) {
      s.io_error_ = make_error_code(errc::floods);
      return -1;
    }
    s.out_->append({reinterpret_cast<const std::byte*>(data), static_cast<std::size_t>(n)});
    return n;
  }
  static int read(BIO* b, char* into, int n) {
    auto& s = *static_cast<secure_stream*>(BIO_get_data(b));
    const std::size_t room = static_cast<std::size_t>(n);
    BIO_clear_retry_flags(b);
    if (!s.in_.empty()) {
      const std::size_t some = std::min(room, s.in_.size());
      std::memcpy(into, s.in_.bytes().data(), some);
      s.in_.consume(some);
      return static_cast<int>(some);
    }
    // After a short read, another system call would only find that nothing is left.
    if (s.state_ == state::open && !s.emptied_) {
      const auto got = s.below_->read_some({reinterpret_cast<std::byte*>(into), room});
      s.emptied_ = got && *got < room;
      if (got) return static_cast<int>(*got);
      if (!coro::would_block(got.error())) {
        s.io_error_ = got.error();
        return got.error() == boost::asio::error::eof ? 0 : -1;
      }
    }
    BIO_set_retry_read(b);
    return -1;
  }
  static long control(BIO*, int what, long, void*) { return what == BIO_CTRL_FLUSH ? 1 : 0; }
  static BIO_METHOD* method() {
    static BIO_METHOD* const one = [] {
      BIO_METHOD* const m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "coro::stream");
      BIO_meth_set_write(m, write);
      BIO_meth_set_read(m, read);
      BIO_meth_set_ctrl(m, control);
      return m;
    }();
    return one;
  }
};

/// One step of the handshake, from its place in the worker's queue to its end.
class secure_stream::step final : public coro::worker::job {
 public:
  explicit step(secure_stream& s)
      : changed(s.loop_)
      , stream_(s) {}

  void submit(bool is_first) { ticket_ = stream_.options_.worker->submit(*this, stream_.loop_, is_first); }
  /// Ends the step without a result, unless it has begun.
  void withdraw() {
    if (!ended && stream_.options_.worker->withdraw(ticket_)) done();
  }
  void run() override { result = stream_.advance(); }
  void done() override {
    ended = true;
    changed.set();
  }

  std::optional<progress> result; ///< the worker's until `ended`
  bool ended = false;
  coro::event changed;
  wire::byte_buffer early{0}; ///< read meanwhile; in_ is the worker's

 private:
  secure_stream& stream_;
  handshake_worker::ticket ticket_;
};

secure_stream::secure_stream(coro::loop& l, std::unique_ptr<coro::stream> below, options o)
    : loop_(l)
    , below_(std::move(below))
    , options_(std::move(o))
    , context_(options_.context->current())
    , greeted_(l)
    , changes_seen_(options_.context->changes()) {
  ssl_ = SSL_new(context_->native());
  BIO* const through = BIO_new(callbacks::method());
  BIO_set_data(through, this);
  BIO_set_init(through, 1);
  SSL_set_bio(ssl_, through, through);
  if (context_->options().server) {
    SSL_set_accept_state(ssl_);
    keep_server_name(ssl_, &server_name_);
    return;
  }
  SSL_set_connect_state(ssl_);
  if (options_.host.empty()) return;
  expect_host(ssl_, &options_.host);
  // RFC 6066 allows neither an address nor a dot at the end.
  const std::string name = options_.host.substr(0, options_.host.find_last_not_of('.') + 1);
  if (!wire::is_ip_address(name) && !name.contains('\0')) SSL_set_tlsext_host_name(ssl_, name.c_str());
}

secure_stream::~secure_stream() {
  SSL_free(ssl_);
}

// --- the handshake ---

/// One step, on the worker.
secure_stream::progress secure_stream::advance() {
  ERR_clear_error();
  const int returned = SSL_do_handshake(ssl_);
  if (returned == 1) {
    why_ = judge();
    return why_ ? progress::failed : progress::done;
  }
  if (SSL_get_error(ssl_, returned) == SSL_ERROR_WANT_READ) return progress::wants_more;
  why_ = reason_of(returned);
  return progress::failed;
}

/// Throws operation_aborted if this end was closed or cancelled meanwhile.
coro::task<secure_stream::progress> secure_stream::advance_on_worker() {
  const bool throws = co_await boost::asio::this_coro::throw_if_cancelled();
  co_await boost::asio::this_coro::throw_if_cancelled(false); // the worker refers to this frame
  const bool is_first = context_->options().server && !answered_;
  step s(*this);
  step_ = &s;
  s.submit(is_first);
  coro::task_group watching(loop_);
  if (is_first) watching.spawn(watch_for_end());
  bool cancelled = false;
  while (!s.ended || watching.alive() != 0) {
    if (s.ended) watching.cancel();
    auto waiting = s.ended ? watching.join() : s.changed.wait();
    try {
      co_await std::move(waiting);
    } catch (const boost::system::system_error&) {
      cancelled = true;
      s.withdraw();
    }
  }
  step_ = nullptr;
  in_.append(s.early.bytes());
  co_await boost::asio::this_coro::throw_if_cancelled(throws);
  if (cancelled || closed_) throw boost::system::system_error(boost::asio::error::operation_aborted);
  if (!s.result) why_ = make_error_code(errc::ended);
  co_return s.result.value_or(progress::failed);
}

/// A client that leaves before the server's answer cannot finish the handshake, so its signature is not computed. Later
/// on, the end of its bytes may follow a whole request.
coro::task<void> secure_stream::watch_for_end() {
  for (;;) {
    co_await below_->readable();
    const auto got = below_->read_some({step_->early.prepare(greeting_read_bytes), greeting_read_bytes});
    if (!got && coro::would_block(got.error())) continue;
    if (got) {
      step_->early.commit(*got);
      greeting_bytes_ += *got;
    } else {
      step_->withdraw();
    }
    co_return;
  }
}

/// OpenSSL does not look again at the certificate of a session that is resumed.
error_code secure_stream::judge() {
  X509* const other = SSL_get0_peer_certificate(ssl_);
  if (other == nullptr) return {};
  const context_options& o = context_->options();
  if (o.peer_certificate == demand::off) return {};
  if (SSL_session_reused(ssl_) == 1 && X509_cmp_current_time(X509_get0_notAfter(other)) < 0)
    return verification_error(X509_V_ERR_CERT_HAS_EXPIRED);
  certificate_ = describe(other, o.user);
  return {};
}

/// etcd accepts a calling member whose certificate has no names, or names the address that it calls from.
bool secure_stream::must_name_member() const {
  if (!encrypted()) return false;
  const naming rule = context_->options().member_names;
  if (rule != naming::unless_unnamed || !certificate_) return rule != naming::never;
  const auto from = coro::parse_endpoint(remote());
  return has_host_names(SSL_get0_peer_certificate(ssl_)) && !(from && wire::covers_host(*certificate_, from->host));
}

error_code secure_stream::reason_of(int returned) {
  const int kind = SSL_get_error(ssl_, returned);
  if (io_error_ && io_error_ != boost::asio::error::eof) return io_error_;
  if (kind == SSL_ERROR_ZERO_RETURN || io_error_ == boost::asio::error::eof) {
    ERR_clear_error();
    return boost::asio::error::eof;
  }
  return take_handshake_error(*context_, ssl_);
}

void secure_stream::fail(error_code why) {
  why_ = why;
  state_ = state::failed;
}

coro::task<error_code> secure_stream::shake_hands() {
  if (state_ == state::greeting && !greeting_now_) {
    greeting_now_ = true;
    auto driven = greet();
    error_code error;
    try {
      error = co_await std::move(driven);
    } catch (const boost::system::system_error&) {
      greeting_now_ = false;
      greeted_.set();
      throw;
    }
    greeting_now_ = false;
    if (error)
      fail(error);
    else if (state_ == state::greeting)
      state_ = state::open;
    greeted_.set();
  } else if (state_ == state::greeting) {
    co_await greeted_.wait();
  }
  co_return why_;
}

coro::task<error_code> secure_stream::greet() {
  const bool server = context_->options().server;
  for (bool first = true;; first = false) {
    if ((server || !first) && in_.empty()) {
      auto more = read_more();
      const error_code ended = co_await std::move(more);
      if (ended) co_return ended;
    }
    if (server && greeting_bytes_ > greeting_bytes_max) co_return make_error_code(errc::talks_too_much);
    if (server && !std::exchange(recognized_, true)) {
      const error_code other = look_at_first_bytes();
      if (other || state_ == state::plain) co_return other;
    }
    progress p = progress::failed;
    if (options_.worker == nullptr) {
      p = advance();
    } else {
      auto running = advance_on_worker();
      p = co_await std::move(running);
    }
    answered_ = answered_ || !unsent_.empty();
    const error_code why = why_; // the answer, or the alert that says why not, leaves before this end closes
    auto sending = send_all();
    const error_code unsent = co_await std::move(sending);
    if (p == progress::failed) co_return why;
    if (unsent) co_return unsent;
    if (p == progress::done) co_return error_code();
  }
}

coro::task<error_code> secure_stream::read_more() {
  for (;;) {
    const auto got = below_->read_some({in_.prepare(greeting_read_bytes), greeting_read_bytes});
    if (got) {
      in_.commit(*got);
      greeting_bytes_ += *got;
      co_return error_code();
    }
    const bool said_nothing = context_->options().server && !recognized_; // as a scanner of ports does
    if (got.error() == boost::asio::error::eof && !said_nothing) co_return make_error_code(errc::ended);
    if (!coro::would_block(got.error())) co_return got.error();
    co_await below_->readable();
  }
}

coro::task<error_code> secure_stream::send_all() {
  for (;;) {
    const error_code error = send_unsent();
    if (error || unsent_.empty()) co_return error;
    co_await below_->writable();
  }
}

/// Whether it is TLS at all.
error_code secure_stream::look_at_first_bytes() {
  if (in_.bytes().front() == handshake_record) return {};
  if (options_.or_plain) {
    state_ = state::plain;
    return {};
  }
  if (wire::speaks_http(in_.bytes())) {
    const std::string answer = wire::http_refusal("this port expects TLS: use https://\r\n");
    (void)below_->write_some(std::as_bytes(std::span(answer)));
  }
  return make_error_code(errc::plain_bytes);
}

// --- afterwards ---

/// Sends as many waiting records as the stream below takes now. An error: it will never take them.
error_code secure_stream::send_unsent() {
  while (!unsent_.empty()) {
    const auto put = below_->write_some(unsent_.bytes());
    if (put)
      unsent_.consume(*put);
    else
      return coro::would_block(put.error()) ? error_code() : put.error();
  }
  return {};
}

result<std::size_t> secure_stream::read_some(std::span<std::byte> into) {
  if (state_ == state::plain) {
    if (in_.empty()) return below_->read_some(into);
    const std::size_t n = std::min(into.size(), in_.size());
    std::copy_n(in_.bytes().begin(), n, into.begin());
    in_.consume(n);
    return n;
  }
  if (state_ == state::failed) return why_;
  if (state_ == state::greeting) return boost::asio::error::make_error_code(boost::asio::error::would_block);
  if (all_read_) return boost::asio::error::make_error_code(boost::asio::error::eof);
  std::size_t total = 0;
  drained_ = emptied_ = false;
  ERR_clear_error();
  while (total < into.size()) {
    std::size_t n = 0;
    const int returned = SSL_read_ex(ssl_, into.data() + total, into.size() - total, &n);
    if (returned == 1) {
      total += n;
      continue;
    }
    drained_ = SSL_get_error(ssl_, returned) == SSL_ERROR_WANT_READ;
    if (drained_) break;
    const error_code why = reason_of(returned);
    all_read_ = why == boost::asio::error::eof;
    if (!all_read_) fail(why);
    break;
  }
  if (!unsent_.empty()) (void)send_unsent(); // an alert, or an answer to new keys
  if (total != 0) return total;
  if (state_ == state::failed) return why_;
  if (all_read_) return boost::asio::error::make_error_code(boost::asio::error::eof);
  return boost::asio::error::make_error_code(boost::asio::error::would_block);
}

result<std::size_t> secure_stream::write_some(std::span<const std::byte> from) {
  if (state_ == state::plain) return below_->write_some(from);
  const error_code later = boost::asio::error::make_error_code(boost::asio::error::would_block);
  if (state_ == state::greeting) return later;
  if (state_ == state::failed) return why_;
  if (const error_code gone = send_unsent()) return gone;
  if (!unsent_.empty()) return later;
  const std::size_t left_already = std::exchange(held_back_, false) ? 1 : 0;
  from = from.subspan(left_already);
  if (from.empty()) return left_already;

  std::size_t n = from.size();
  // Frames of quorumd's protocols begin at multiples of 8. One that this cuts was begun visibly: the byte that may be
  // held back is never the first of a frame, which its writer could still take back.
  if (n > write_bytes_max) n = write_bytes_max - (accepted_ + write_bytes_max) % 8;
  wire::byte_buffer& records = records_of_this_thread();
  out_ = &records;
  ERR_clear_error();
  std::size_t taken = 0;
  const int returned = SSL_write_ex(ssl_, from.data(), n, &taken);
  out_ = &unsent_;
  if (returned != 1) {
    records.clear();
    fail(reason_of(returned));
    return why_;
  }
  accepted_ += taken;
  const auto put = below_->write_some(records.bytes());
  if (!put && !coro::would_block(put.error())) {
    records.clear();
    return put.error();
  }
  if (put) records.consume(*put);
  unsent_.append(records.bytes());
  records.clear();
  held_back_ = !unsent_.empty();
  const std::size_t written = left_already + taken - (held_back_ ? 1 : 0);
  if (written == 0) return later;
  return written;
}

coro::task<void> secure_stream::readable() {
  if (state_ == state::greeting) {
    auto greeted = shake_hands();
    co_await std::move(greeted); // read_some() tells of a failure
    co_return;
  }
  const bool has_more = state_ == state::plain ? !in_.empty() : !drained_; // an end or an error is there, too
  auto wait = has_more ? loop_.yield() : below_->readable();
  co_await std::move(wait);
}

coro::task<void> secure_stream::writable() {
  if (state_ == state::greeting) {
    auto greeted = shake_hands();
    co_await std::move(greeted);
    co_return;
  }
  auto wait = state_ == state::failed ? loop_.yield() : below_->writable();
  co_await std::move(wait);
}

void secure_stream::close() {
  if (!std::exchange(closed_, true) && state_ == state::open && unsent_.empty()) {
    SSL_shutdown(ssl_); // one record: it is over, and was not cut off
    ERR_clear_error();
    (void)send_unsent();
  }
  if (step_ != nullptr) step_->withdraw();
  below_->close();
}

void secure_stream::abort() {
  closed_ = true;
  if (step_ != nullptr) step_->withdraw();
  below_->abort();
}

bool secure_stream::revoked() const {
  const std::uint64_t changes = options_.context->changes();
  if (changes == changes_seen_ || state_ != state::open || !certificate_) return revoked_;
  changes_seen_ = changes;
  revoked_ = revoked_ || is_chain_revoked(*options_.context->current(), ssl_);
  return revoked_;
}

} // namespace quorumd::tls
