#pragma once

#include "coro/certificate.hpp"
#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/tls/context.hpp"
#include "wire/tls/handshake_worker.hpp"
#include "wire/tls/named_server.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

struct bio_method_st;
struct bio_st;
struct ssl_st;

namespace quorumd::tls {

/// TLS over another stream. The handshake runs inside the first readable() or writable(), so code that accepts or dials
/// need not know of it. Its computations run on a worker, if there is one, and hold up no loop. A connection that
/// either end closes leaves the worker's queue.
///
/// Bytes count as written once the stream below has taken their records. OpenSSL encrypts whole records, and the socket
/// may take half of one. The last byte is then reported as not written, until the rest has left. So a writer that
/// continues with the bytes that were not taken, as with any stream, neither loses nor repeats one.
class secure_stream final : public coro::stream, public coro::secured, public named_server {
 public:
  struct options {
    std::shared_ptr<const live_context> context;
    handshake_worker* worker = nullptr; ///< for the handshake; null: the loop computes it
    bool or_plain = false;              ///< a client that does not begin with TLS is served without
    std::string host{};                 ///< that the server's certificate must name; empty: any that its CA issued
  };
  /// The role is the context's.
  secure_stream(coro::loop& l, std::unique_ptr<coro::stream> below, options o);
  ~secure_stream() override;

  /// Drives the handshake to its end; an error is why there is no connection. For those who dial.
  [[nodiscard]] coro::task<boost::system::error_code> shake_hands();
  /// The host name that the client asked for in this handshake (SNI), unchecked. Empty if it named none.
  [[nodiscard]] const std::string& server_name() const override { return server_name_; }

  // coro::stream
  [[nodiscard]] boost::system::result<std::size_t> read_some(std::span<std::byte> into) override;
  [[nodiscard]] boost::system::result<std::size_t> write_some(std::span<const std::byte> from) override;
  [[nodiscard]] coro::task<void> readable() override;
  [[nodiscard]] coro::task<void> writable() override;
  void close() override;
  void abort() override;
  void heed_abort() override { below_->heed_abort(); }
  void limit_unsent(std::size_t bytes) override { below_->limit_unsent(bytes); }
  [[nodiscard]] std::size_t undelivered_bytes() override { return below_->undelivered_bytes(); }
  [[nodiscard]] const std::string& remote() const override { return below_->remote(); }
  [[nodiscard]] std::optional<coro::credentials> peer_credentials() const override {
    return below_->peer_credentials();
  }

  // coro::secured
  [[nodiscard]] const coro::certificate* peer_certificate() const override {
    return certificate_ ? &*certificate_ : nullptr;
  }
  [[nodiscard]] bool revoked() const override;
  [[nodiscard]] bool lacks_certificate() const override {
    return encrypted() && !certificate_ && options_.context->current()->options().peer_certificate == demand::required;
  }
  [[nodiscard]] bool must_name_member() const override;
  [[nodiscard]] bool encrypted() const override { return state_ == state::open; }

 private:
  enum class state : std::uint8_t { greeting, open, plain, failed };
  enum class progress : std::uint8_t { wants_more, done, failed };
  struct callbacks;
  friend struct callbacks;
  class step;

  [[nodiscard]] progress advance();
  [[nodiscard]] coro::task<progress> advance_on_worker();
  [[nodiscard]] coro::task<void> watch_for_end();
  [[nodiscard]] boost::system::error_code judge();
  [[nodiscard]] boost::system::error_code reason_of(int returned);
  [[nodiscard]] coro::task<boost::system::error_code> greet();
  [[nodiscard]] coro::task<boost::system::error_code> read_more();
  [[nodiscard]] coro::task<boost::system::error_code> send_all();
  [[nodiscard]] boost::system::error_code look_at_first_bytes();
  [[nodiscard]] boost::system::error_code send_unsent();
  void fail(boost::system::error_code why);

  coro::loop& loop_;
  const std::unique_ptr<coro::stream> below_;
  const options options_;
  const std::shared_ptr<const context> context_;
  ssl_st* ssl_ = nullptr;

  state state_ = state::greeting;
  bool greeting_now_ = false; ///< a coroutine drives the handshake
  bool closed_ = false;
  coro::event greeted_;            ///< for the one that waits beside it
  bool recognized_ = false;        ///< the first bytes were looked at
  bool answered_ = false;          ///< this end has sent its first part of the handshake
  std::size_t greeting_bytes_ = 0; ///< read during the handshake
  step* step_ = nullptr;           ///< the one at the worker
  boost::system::error_code why_;  ///< it failed
  std::optional<coro::certificate> certificate_;
  std::string server_name_;

  wire::byte_buffer in_{0};           ///< read during the handshake, and not yet by OpenSSL
  wire::byte_buffer unsent_{0};       ///< records that the stream below did not take
  wire::byte_buffer* out_ = &unsent_; ///< where records go
  boost::system::error_code io_error_;
  bool all_read_ = false;      ///< the other end has finished; it may still be written to
  std::uint64_t accepted_ = 0; ///< bytes that were encrypted
  bool held_back_ = false;     ///< the last of them is not reported as written
  bool emptied_ = false;       ///< a read of this read_some() took all that the stream below had
  bool drained_ = false;       ///< OpenSSL has nothing more to give
  mutable std::uint64_t changes_seen_ = 0;
  mutable bool revoked_ = false;
};

} // namespace quorumd::tls
