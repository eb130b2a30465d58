#include "wire/tls/error.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <deque>
#include <format>
#include <mutex>
#include <string>

namespace quorumd::tls {
namespace {

// One category has four kinds of values: errc, results of verifications, OpenSSL's reasons, and, below zero, kept
// messages.
constexpr int verifications = 10'000;
constexpr int reasons = 1'000'000;

/// An error code is only a number, so its message waits here.
class kept_messages {
 public:
  struct kept {
    int number;
    std::string text;
    certificate_fault fault;
  };

  static kept_messages& of_process() {
    static auto* const one = new kept_messages; // workers may outlive main()
    return *one;
  }
  int keep(const std::string& text, certificate_fault fault) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(all_, text, &kept::text);
    const int number = found != all_.end() ? found->number : last_ = last_ % numbers + 1;
    if (found != all_.end()) all_.erase(found);
    if (all_.size() == kept_max) all_.pop_back();
    all_.push_front({number, text, fault});
    return number;
  }
  kept find(int number) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(all_, number, &kept::number);
    if (found != all_.end()) return *found;
    return {number, "one end refused a certificate of the other", certificate_fault::other};
  }

 private:
  static constexpr std::size_t kept_max = 1000;
  static constexpr int numbers = 1'000'000'000;
  std::mutex mutex_;
  std::deque<kept> all_; ///< the newest first
  int last_ = 0;
};

std::string verification_text(int result) {
  if (is_untrusted(result)) return "its certificate is from a CA that is not trusted here";
  switch (result) {
  case X509_V_ERR_CERT_HAS_EXPIRED:
    return "its certificate has expired";
  case X509_V_ERR_CERT_NOT_YET_VALID:
    return "its certificate is not valid yet: compare the clocks of both machines";
  case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    return "its certificate is self-signed, and not among the trusted ones";
  case X509_V_ERR_APPLICATION_VERIFICATION:
    return "its certificate has none of the names in tls.client_names, or in tls.member_names";
  case verdict_several_common_names:
    return "its certificate has several common names, so its user is ambiguous: issue it again with one";
  case verdict_only_for_clients:
    return "its certificate is a user's: the extended key usage of a member's also allows servers";
  case X509_V_ERR_CERT_REVOKED:
    return "its certificate was revoked";
  case X509_V_ERR_HOSTNAME_MISMATCH:
  case X509_V_ERR_IP_ADDRESS_MISMATCH:
    return "its certificate is for other names or addresses than the one that was dialed";
  case X509_V_ERR_INVALID_PURPOSE:
    return "its certificate is not meant for this: its extended key usage lacks this end's role";
  default:
    return std::format("its certificate is refused: {}", X509_verify_cert_error_string(result));
  }
}

std::string reason_text(int reason) {
  switch (reason) {
  case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
    return "it has no certificate, and one is required";
  case SSL_R_WRONG_VERSION_NUMBER:
  case SSL_R_HTTP_REQUEST:
  case SSL_R_PACKET_LENGTH_TOO_LONG:
    return "it does not speak TLS, or sends records that are too large";
  case SSL_R_DATA_LENGTH_TOO_LONG:
  case SSL_R_ENCRYPTED_LENGTH_TOO_LONG:
    return "it sends records that are too large";
  case SSL_R_UNSUPPORTED_PROTOCOL:
  case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
    return "it speaks no version of TLS that this end takes: 1.2 and 1.3 are";
  case SSL_R_NO_SHARED_CIPHER:
    return "it has no cipher in common with this end";
  case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    return "it wants a certificate, and this end has none";
  case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    return "it refused this end's certificate as expired, but it is valid here: check the other end's CAs, and the "
           "clocks of both machines";
  case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    return "it refused this end's certificate: it was revoked, or a CA above it was";
  case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    return "it refused this end's certificate: it does not trust the CA";
  case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
  case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
  case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
  case SSL_R_TLSV1_ALERT_ACCESS_DENIED:
    return "it refused this end's certificate";
  case SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL:
    return "it speaks another protocol on this port: members meet at listen.peer, clients at listen.client";
  case SSL_R_NO_APPLICATION_PROTOCOL:
    return "it asks for a protocol that is not spoken on this port";
  default: {
    const char* const known = ERR_reason_error_string(ERR_PACK(ERR_LIB_SSL, 0, reason));
    return std::format("TLS failed: {}", known != nullptr ? known : "an unknown error");
  }
  }
}

class tls_category final : public boost::system::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "tls"; }
  [[nodiscard]] std::string message(int value) const override {
    if (value < 0) return kept_messages::of_process().find(-value).text;
    if (value >= reasons) return reason_text(value - reasons);
    if (value >= verifications) return verification_text(value - verifications);
    switch (static_cast<errc>(value)) {
    case errc::plain_bytes:
      return "it does not speak TLS, and this port expects it";
    case errc::ended:
      return "it closed the connection during the TLS handshake";
    case errc::floods:
      return "it asks for new keys and does not read the answers";
    case errc::talks_too_much:
      return "it sent more than 128 KiB during the TLS handshake";
    }
    return "TLS failed";
  }
};

} // namespace

const boost::system::error_category& category() {
  static const tls_category one;
  return one;
}

boost::system::error_code make_error_code(errc e) {
  return {static_cast<int>(e), category()};
}

boost::system::error_code verification_error(long result) {
  return {verifications + static_cast<int>(result), category()};
}

bool is_untrusted(int result) {
  return result == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN || result == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT ||
         result == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
         result == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE || result == X509_V_ERR_CERT_SIGNATURE_FAILURE;
}

boost::system::error_code certificate_error(const std::string& message, certificate_fault fault) {
  return {-kept_messages::of_process().keep(message, fault), category()};
}

boost::system::error_code take_openssl_error() {
  const unsigned long first = ERR_peek_error();
  ERR_clear_error();
  return {reasons + (ERR_GET_LIB(first) == ERR_LIB_SSL ? ERR_GET_REASON(first) : 0), category()};
}

certificate_fault certificate_fault_of(const boost::system::error_code& e) {
  if (e.category() != category()) return certificate_fault::none;
  if (e.value() < 0) return kept_messages::of_process().find(-e.value()).fault;
  if (e.value() >= verifications && e.value() < reasons)
    return is_untrusted(e.value() - verifications) ? certificate_fault::untrusted_ca : certificate_fault::other;
  switch (e.value() - reasons) {
  case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    return certificate_fault::own_missing;
  case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
  case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
  case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
  case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
  case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
  case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
  case SSL_R_TLSV1_ALERT_ACCESS_DENIED:
    return certificate_fault::other;
  default:
    return certificate_fault::none;
  }
}

bool is_no_record(const boost::system::error_code& e) {
  if (e.category() != category()) return false;
  const int reason = e.value() - reasons;
  return reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG;
}

bool is_unlisted(const boost::system::error_code& e) {
  return e == verification_error(X509_V_ERR_APPLICATION_VERIFICATION);
}

} // namespace quorumd::tls
