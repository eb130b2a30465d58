#pragma once

#include "wire/tls/context.hpp"

#include <chrono>
#include <string>
#include <vector>

/// A small CA: it makes certificates for those who have no other.
namespace quorumd::tls {

/// Both in PEM.
struct identity {
  std::string certificate;
  std::string key;
};

struct subject {
  std::string common_name;
  std::vector<std::string> names; ///< DNS names and IP addresses
  std::chrono::seconds valid{std::chrono::hours(24 * 365)};
  std::chrono::seconds begins_in{-300}; ///< other machines' clocks may be behind
  /// A user's certificate is for clients only, and `names` must be empty. So it never passes as a member's or a
  /// server's.
  bool is_user = false;
};

/// A CA of that name, which signs its own certificate.
[[nodiscard]] loaded<identity> make_authority(const std::string& name, std::chrono::seconds valid);
/// A certificate for servers and clients that signs itself.
[[nodiscard]] loaded<identity> make_self_signed(const std::vector<std::string>& hosts, std::chrono::seconds valid);
/// A certificate for servers and clients, or for a user. It never outlives the CA's own.
[[nodiscard]] loaded<identity> issue(const identity& authority, const subject& s);
/// The certificate with a new serial number and new dates, in PEM. Its key, names and usages stay. Refuses one that the
/// CA did not sign, or that `revoked`, a list in PEM or empty, names. It never outlives the CA's own.
[[nodiscard]] loaded<std::string> renew(const identity& authority, const std::string& certificate,
                                        const std::string& revoked, std::chrono::seconds valid);
/// A revocation list in PEM: the certificates of `before`, an earlier list or empty, and this one, in PEM.
[[nodiscard]] loaded<std::string> revoke(const identity& authority, const std::string& certificate,
                                         const std::string& before, std::chrono::seconds valid);

/// The content of a certificate, for a person.
struct certificate_facts {
  std::string subject;
  std::string issuer;
  std::string serial;
  std::string fingerprint;     ///< SHA-256
  std::string key;             ///< such as `EC, 256 bits`
  std::string key_fingerprint; ///< SHA-256 of the public key
  std::vector<std::string> names;
  std::chrono::system_clock::time_point begins;
  std::chrono::system_clock::time_point expires;
  bool is_authority = false;
  bool is_user = false; ///< its extended key usage allows no servers
};
/// All certificates of a file, in its order.
[[nodiscard]] loaded<std::vector<certificate_facts>> describe_file(const std::string& path);

} // namespace quorumd::tls
