#pragma once
// The client's side of TLS for grpc_connection.

#include "tests/bench/peers/posix.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::peers {

/// After the handshake it only translates bytes, and its owner uses the socket. Every error ends the program.
class tls_session {
 public:
  /// Blocks during the handshake. The folder has ca.crt, client.crt and client.key.
  tls_session(int socket, const std::string& folder) {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    check(SSL_CTX_load_verify_file(context.get(), (folder + "/ca.crt").c_str()), "cannot load ca.crt");
    check(SSL_CTX_use_certificate_chain_file(context.get(), (folder + "/client.crt").c_str()),
          "cannot load client.crt");
    check(SSL_CTX_use_PrivateKey_file(context.get(), (folder + "/client.key").c_str(), SSL_FILETYPE_PEM),
          "cannot load client.key");
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    // Go's clients prefer this suite.
    check(SSL_CTX_set_ciphersuites(context.get(), "TLS_AES_128_GCM_SHA256"), "cannot choose the cipher suite");
    ssl_.reset(SSL_new(context.get()));
    constexpr unsigned char http2[] = {2, 'h', '2'};
    SSL_set_alpn_protos(ssl_.get(), http2, sizeof http2);
    SSL_set_fd(ssl_.get(), socket);
    check(SSL_connect(ssl_.get()), "the TLS handshake failed");
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  }

  /// Appends the records to `output`.
  void encrypt(std::string_view plain, std::string& output) {
    if (!plain.empty()) check(SSL_write(ssl_.get(), plain.data(), static_cast<int>(plain.size())), "cannot encrypt");
    BIO* records = SSL_get_wbio(ssl_.get());
    const std::size_t before = output.size();
    output.resize(before + BIO_ctrl_pending(records));
    BIO_read(records, output.data() + before, static_cast<int>(output.size() - before));
  }

  /// Takes bytes from the socket.
  void feed(std::string_view bytes) {
    check(BIO_write(SSL_get_rbio(ssl_.get()), bytes.data(), static_cast<int>(bytes.size())), "cannot buffer records");
  }

  /// The result is empty if no whole record is left.
  std::string_view decrypt(std::span<char> buffer) {
    const int size = SSL_read(ssl_.get(), buffer.data(), static_cast<int>(buffer.size()));
    if (SSL_get_error(ssl_.get(), size) == SSL_ERROR_WANT_READ) return {};
    check(size, "cannot decrypt");
    return {buffer.data(), static_cast<std::size_t>(size)};
  }

 private:
  static void check(int result, const char* message) {
    if (result > 0) return;
    ERR_print_errors_fp(stderr);
    fail(message);
  }

  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_{nullptr, SSL_free};
};

} // namespace quorumd::peers
