#pragma once

#include <boost/system/error_code.hpp>

#include <cstdint>
#include <string>

namespace quorumd::tls {

/// Why a connection cannot be secured, where OpenSSL has no reason of its own. The messages speak of the other end as
/// "it".
enum class errc : int {
  plain_bytes = 1, ///< it does not speak TLS
  ended,           ///< it closed the connection during the handshake
  floods,          ///< it makes this end answer and does not read the answers
  talks_too_much,  ///< its part of the handshake is larger than any client's
};

/// The kind of a refusal, which decides the advice that a user gets.
enum class certificate_fault : std::uint8_t {
  none,
  untrusted_ca, ///< the other end's chain leads to no CA that this end trusts
  own_missing,  ///< the other end wants a certificate, and this end has none
  other,        ///< one end has refused a certificate of the other
};

/// Results of verifications beside OpenSSL's own, which are smaller.
inline constexpr int verdict_several_common_names = 1001;
inline constexpr int verdict_only_for_clients = 1002;

[[nodiscard]] const boost::system::error_category& category();
[[nodiscard]] boost::system::error_code make_error_code(errc e);
/// The error for the result of a verification (X509_V_ERR_…).
[[nodiscard]] boost::system::error_code verification_error(long result);
/// Whether that result says that the chain leads to no trusted CA.
[[nodiscard]] bool is_untrusted(int result);
/// An error with this message, which names a certificate. The process keeps only the last thousand different messages;
/// an older error gets a general one. From any thread.
[[nodiscard]] boost::system::error_code certificate_error(const std::string& message,
                                                          certificate_fault fault = certificate_fault::other);
/// The oldest error that OpenSSL has queued for this thread. Clears the queue.
[[nodiscard]] boost::system::error_code take_openssl_error();
/// Whether a trusted certificate has none of the allowed names.
[[nodiscard]] bool is_unlisted(const boost::system::error_code& e);
[[nodiscard]] certificate_fault certificate_fault_of(const boost::system::error_code& e);
/// Whether what came was no record of TLS.
[[nodiscard]] bool is_no_record(const boost::system::error_code& e);

} // namespace quorumd::tls

template <>
struct boost::system::is_error_code_enum<quorumd::tls::errc> : std::true_type {};
