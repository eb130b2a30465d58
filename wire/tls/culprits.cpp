#include "wire/tls/culprits.hpp"

#include "coro/utc.hpp"
#include "wire/tls/error.hpp"
#include "wire/tls/pem.hpp"

#include <format>
#include <utility>

namespace quorumd::tls {
namespace {

/// Like OpenSSL's own errors, it belongs to the thread that verifies.
thread_local boost::system::error_code noted_culprit;

/// A stranger may have chosen the name. name_text() escapes control characters.
std::string bounded_name(const X509_NAME* name) {
  std::size_t bytes = 200;
  std::string text = name_text(name);
  if (text.size() <= bytes) return text;
  while (bytes != 0 && (static_cast<unsigned char>(text[bytes]) & 0xc0) == 0x80) --bytes; // whole characters
  return text.substr(0, bytes) + "...";
}

std::string ca_named(const X509* ca, const std::string& file) {
  const bool has_file = !file.empty() && file != system_authorities;
  return std::format("the CA {}{}", bounded_name(X509_get_subject_name(ca)),
                     has_file ? std::format(" in {}", file) : "");
}

std::chrono::system_clock::time_point end_of_validity(const X509* c) {
  return time_of(X509_get0_notAfter(c));
}

std::string fault_of_ca(int result, const X509* ca) {
  switch (result) {
  case X509_V_ERR_CERT_HAS_EXPIRED:
    return std::format("has expired ({})", coro::utc_text(end_of_validity(ca), coro::time_form::readable));
  case X509_V_ERR_CERT_NOT_YET_VALID:
    return "is not valid yet: compare the clocks of both machines";
  case X509_V_ERR_CERT_REVOKED:
    return "was revoked";
  case X509_V_ERR_INVALID_PURPOSE:
  case verdict_only_for_clients:
    return "lacks the extended key usage for this role";
  case X509_V_ERR_INVALID_CA:
    return "may not issue certificates";
  default:
    return std::format("is refused: {}", X509_verify_cert_error_string(result));
  }
}

/// If a CA was renewed, its last certificate counts.
X509* longest_issuer(X509* c, const std::vector<certificate_ptr>& among) {
  X509* best = nullptr;
  for (const certificate_ptr& one : among) {
    if (X509_NAME_cmp(X509_get_subject_name(one.get()), X509_get_issuer_name(c)) != 0) continue;
    if (best != nullptr && end_of_validity(one.get()) <= end_of_validity(best)) continue;
    if (X509_verify(c, X509_get0_pubkey(one.get())) == 1) best = one.get();
  }
  ERR_clear_error();
  return best;
}

} // namespace

void note_culprit(const context& own, X509_STORE_CTX* chain, X509* culprit) {
  const int result = X509_STORE_CTX_get_error(chain);
  noted_culprit = verification_error(result);
  if (culprit == nullptr) return;
  if (is_untrusted(result)) {
    noted_culprit =
        certificate_error(std::format("{} ({})", noted_culprit.message(), bounded_name(X509_get_issuer_name(culprit))),
                          certificate_fault::untrusted_ca);
  } else if (X509_cmp(culprit, X509_STORE_CTX_get0_cert(chain)) != 0) {
    const bool was_sent = X509_STORE_CTX_get_error_depth(chain) < X509_STORE_CTX_get_num_untrusted(chain);
    noted_culprit = certificate_error(std::format("its certificate depends on {}, which {}",
                                                  ca_named(culprit, was_sent ? "" : own.options().authorities),
                                                  fault_of_ca(result, culprit)));
  }
}

boost::system::error_code take_handshake_error(const context& own, const SSL* connection) {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const boost::system::error_code plain = take_openssl_error();
  const boost::system::error_code noted = std::exchange(noted_culprit, {});
  const long verified = SSL_get_verify_result(connection);
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED && verified != X509_V_OK)
    return noted ? noted : verification_error(verified);
  // Go says "bad certificate" for an expired one.
  const bool is_refused =
      reason == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED || reason == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE;
  if (!is_refused || own.expiring().empty() || own.expires() > std::chrono::system_clock::now()) return plain;
  return certificate_error(std::format("it refused this end's {}{} has expired ({})",
                                       own.expires_by_ca() ? "chain: " : "certificate: ", own.expiring(),
                                       coro::utc_text(own.expires(), coro::time_form::readable)));
}

expiry first_to_expire(const context_options& o, const std::vector<certificate_ptr>& shown) {
  X509* c = shown.front().get();
  expiry first{end_of_validity(c), o.certificate};
  std::vector<certificate_ptr> trusted;
  std::vector<certificate_ptr> others;
  // The contexts that trust these files report their errors.
  if (!o.authorities.empty()) (void)read_certificates(o.authorities, trusted);
  if (!o.other_authorities.empty()) (void)read_certificates(o.other_authorities, others);
  for (std::size_t steps = shown.size(); steps != 0; --steps) {
    X509* issuer = nullptr;
    const std::string* file = nullptr;
    const auto consider = [&](const std::vector<certificate_ptr>& among, const std::string& their_file) {
      X509* const one = longest_issuer(c, among);
      if (one == nullptr || (issuer != nullptr && end_of_validity(one) <= end_of_validity(issuer))) return;
      issuer = one;
      file = &their_file;
    };
    consider(trusted, o.authorities);
    consider(others, o.other_authorities);
    consider(shown, o.certificate);
    if (issuer == nullptr) break;
    if (end_of_validity(issuer) < first.at) first = {end_of_validity(issuer), ca_named(issuer, *file)};
    if (file != &o.certificate) break;
    c = issuer;
  }
  return first;
}

} // namespace quorumd::tls
