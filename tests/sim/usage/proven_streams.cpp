#include "tests/sim/usage/proven_streams.hpp"

#include "coro/certificate.hpp"
#include "wire/tls/named_server.hpp"

#include <span>
#include <utility>

namespace quorumd::sim {
namespace {

class proven_stream final : public coro::stream, public coro::secured, public tls::named_server {
 public:
  proven_stream(std::unique_ptr<coro::stream> plain, bool asks_certificate)
      : plain_(std::move(plain))
      , asks_certificate_(asks_certificate) {}

  boost::system::result<std::size_t> read_some(std::span<std::byte> into) override {
    for (char c = 0; names_read_ != 2;) {
      if (auto n = plain_->read_some(std::as_writable_bytes(std::span(&c, 1))); !n) return n;
      if (c == '\n')
        ++names_read_;
      else
        (names_read_ == 0 ? server_name_ : certificate_.user) += c;
    }
    return plain_->read_some(into);
  }
  boost::system::result<std::size_t> write_some(std::span<const std::byte> from) override {
    return plain_->write_some(from);
  }
  coro::task<void> readable() override { return plain_->readable(); }
  coro::task<void> writable() override { return plain_->writable(); }
  void close() override { plain_->close(); }
  void abort() override { plain_->abort(); }
  void heed_abort() override { plain_->heed_abort(); }
  void limit_unsent(std::size_t bytes) override { plain_->limit_unsent(bytes); }
  const std::string& remote() const override { return plain_->remote(); }
  std::optional<coro::credentials> peer_credentials() const override { return std::nullopt; }

  const coro::certificate* peer_certificate() const override {
    return asks_certificate_ && !certificate_.user.empty() ? &certificate_ : nullptr;
  }
  bool revoked() const override { return false; }
  bool encrypted() const override { return true; }
  const std::string& server_name() const override { return server_name_; }

 private:
  const std::unique_ptr<coro::stream> plain_;
  const bool asks_certificate_;
  int names_read_ = 0;
  std::string server_name_;
  coro::certificate certificate_;
};

class proving_acceptor final : public coro::acceptor {
 public:
  proving_acceptor(std::unique_ptr<coro::acceptor> plain, bool asks_certificates)
      : plain_(std::move(plain))
      , asks_certificates_(asks_certificates) {}

  coro::task<boost::system::result<std::unique_ptr<coro::stream>>> accept(coro::loop& owner) override {
    auto accepted = co_await plain_->accept(owner);
    if (accepted) *accepted = std::make_unique<proven_stream>(std::move(*accepted), asks_certificates_);
    co_return accepted;
  }
  void close() override { plain_->close(); }
  coro::endpoint local() const override { return plain_->local(); }

 private:
  const std::unique_ptr<coro::acceptor> plain_;
  const bool asks_certificates_;
};

} // namespace

std::string handshake_with(const std::string& server_name, const std::string& certificate) {
  return server_name + '\n' + certificate + '\n';
}

std::unique_ptr<coro::acceptor> with_handshakes(std::unique_ptr<coro::acceptor> plain, bool asks_certificates) {
  return std::make_unique<proving_acceptor>(std::move(plain), asks_certificates);
}

} // namespace quorumd::sim
