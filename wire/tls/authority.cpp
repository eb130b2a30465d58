#include "wire/tls/authority.hpp"

#include "wire/tls/openssl.hpp"
#include "wire/tls/pem.hpp"

#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <array>
#include <ctime>
#include <format>
#include <functional>
#include <span>
#include <utility>

namespace quorumd::tls {
namespace {

constexpr int serial_bits = 127;
constexpr std::size_t common_name_bytes_max = 64; ///< RFC 5280; OpenSSL leaves a longer one out

refusal openssl_refusal(const std::string& what) {
  const char* const why = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return refusal(std::format("{}: {}", what, why != nullptr ? why : "OpenSSL refuses it"));
}

std::string pem_of(const std::function<int(BIO*)>& write) {
  const bio_ptr out(BIO_new(BIO_s_mem()));
  if (write(out.get()) != 1) return {};
  char* text = nullptr;
  const long n = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(n)};
}

certificate_ptr parse_certificate(const std::string& pem) {
  const bio_ptr from(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  return certificate_ptr(PEM_read_bio_X509(from.get(), nullptr, nullptr, nullptr));
}

key_ptr parse_key(const std::string& pem) {
  const bio_ptr from(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  return key_ptr(PEM_read_bio_PrivateKey(from.get(), nullptr, nullptr, nullptr));
}

crl_ptr parse_list(const std::string& pem) {
  const bio_ptr from(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  return crl_ptr(PEM_read_bio_X509_CRL(from.get(), nullptr, nullptr, nullptr));
}

identity as_pem(X509* certificate, EVP_PKEY* key) {
  return {pem_of([&](BIO* out) { return PEM_write_bio_X509(out, certificate); }),
          pem_of([&](BIO* out) { return PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr); })};
}

void set_random_serial(ASN1_INTEGER* serial) {
  BIGNUM* const n = BN_new();
  BN_rand(n, serial_bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY);
  BN_to_ASN1_INTEGER(n, serial);
  BN_free(n);
}

bool add_extension(X509* to, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, to, nullptr, nullptr, 0);
  X509_EXTENSION* const e = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
  if (e == nullptr) return false;
  const bool added = X509_add_ext(to, e, -1) == 1;
  X509_EXTENSION_free(e);
  return added;
}

std::string alternative_names(const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& name : names) {
    boost::system::error_code no_address;
    (void)boost::asio::ip::make_address(name, no_address);
    out.append(out.empty() ? "" : ",").append(no_address ? "DNS:" : "IP:").append(name);
  }
  return out;
}

/// With tls.client_user: alternative_name, a user needs such a name. It has the kind of a mail address, which members
/// of all versions ignore. OpenSSL's text form would give the names `copy` and `move` another meaning.
bool add_user_name(X509* to, const std::string& name) {
  const names_ptr names(GENERAL_NAMES_new());
  GENERAL_NAME* const one = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, GEN_EMAIL, name.c_str(), 0);
  return one != nullptr && sk_GENERAL_NAME_push(names.get(), one) > 0 &&
         X509_add1_ext_i2d(to, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

certificate_ptr blank(const std::string& common_name, EVP_PKEY* key, std::time_t begins, std::time_t expires) {
  certificate_ptr c(X509_new());
  X509_set_version(c.get(), 2);
  set_random_serial(X509_get_serialNumber(c.get()));
  ASN1_TIME_set(X509_getm_notBefore(c.get()), begins);
  ASN1_TIME_set(X509_getm_notAfter(c.get()), expires);
  X509_set_pubkey(c.get(), key);
  if (common_name.empty()) return c;
  X509_NAME_add_entry_by_txt(X509_get_subject_name(c.get()), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(common_name.data()),
                             static_cast<int>(common_name.size()), -1, 0);
  return c;
}

bool may_stand_in_extension(const std::string& name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' ||
           c == '_' || c == ':' || c == '*';
  });
}

bool may_name_user(std::string name) {
  std::ranges::replace(name, '@', '_');
  return name.size() <= common_name_bytes_max && may_stand_in_extension(name);
}

std::string hex_text(const unsigned char* bytes, std::size_t n) {
  std::string out;
  for (const unsigned char byte : std::span(bytes, n)) out += std::format("{}{:02x}", out.empty() ? "" : ":", byte);
  return out;
}

certificate_facts facts_of(X509* c) {
  certificate_facts f;
  f.subject = name_text(X509_get_subject_name(c));
  f.issuer = name_text(X509_get_issuer_name(c));
  const ASN1_INTEGER* const serial = X509_get0_serialNumber(c);
  f.serial = hex_text(ASN1_STRING_get0_data(serial), static_cast<std::size_t>(ASN1_STRING_length(serial)));
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int n = 0;
  X509_digest(c, EVP_sha256(), digest.data(), &n);
  f.fingerprint = hex_text(digest.data(), n);
  X509_pubkey_digest(c, EVP_sha256(), digest.data(), &n);
  f.key_fingerprint = hex_text(digest.data(), n);
  if (EVP_PKEY* const key = X509_get0_pubkey(c)) {
    const char* const kind = OBJ_nid2sn(EVP_PKEY_get_base_id(key));
    f.key = std::format("{}, {} bits",
                        EVP_PKEY_get_base_id(key) == EVP_PKEY_EC ? "EC"
                        : kind != nullptr                        ? kind
                                                                 : "?",
                        EVP_PKEY_get_bits(key));
  }
  f.names = describe(c, user_name::common_name).names;
  f.begins = time_of(X509_get0_notBefore(c));
  f.expires = time_of(X509_get0_notAfter(c));
  f.is_authority = X509_check_ca(c) != 0;
  f.is_user = !f.is_authority && (X509_get_extended_key_usage(c) & (XKU_SSL_SERVER | XKU_ANYEKU)) == 0;
  return f;
}

} // namespace

loaded<identity> make_authority(const std::string& name, std::chrono::seconds valid) {
  const key_ptr key(EVP_EC_gen("P-256"));
  if (!key) return openssl_refusal("no key could be made");
  const std::time_t now = std::time(nullptr);
  const certificate_ptr c = blank(name, key.get(), now - 300, now + valid.count());
  if (X509_NAME_entry_count(X509_get_subject_name(c.get())) == 0)
    return openssl_refusal("a CA's name has 1 to 64 characters");
  X509_set_issuer_name(c.get(), X509_get_subject_name(c.get()));
  const bool good = add_extension(c.get(), c.get(), NID_basic_constraints, "critical,CA:TRUE") &&
                    add_extension(c.get(), c.get(), NID_key_usage, "critical,keyCertSign,cRLSign") &&
                    add_extension(c.get(), c.get(), NID_subject_key_identifier, "hash") &&
                    X509_sign(c.get(), key.get(), EVP_sha256()) != 0;
  if (!good) return openssl_refusal("the CA's certificate could not be made");
  return as_pem(c.get(), key.get());
}

loaded<identity> make_self_signed(const std::vector<std::string>& hosts, std::chrono::seconds valid) {
  const key_ptr key(EVP_EC_gen("P-256"));
  if (!key) return openssl_refusal("no key could be made");
  const std::time_t now = std::time(nullptr);
  const certificate_ptr c = blank("self-signed", key.get(), now - 300, now + valid.count());
  X509_set_issuer_name(c.get(), X509_get_subject_name(c.get()));
  const bool good = std::ranges::all_of(hosts, may_stand_in_extension) &&
                    add_extension(c.get(), c.get(), NID_basic_constraints, "critical,CA:TRUE") &&
                    add_extension(c.get(), c.get(), NID_key_usage, "critical,digitalSignature,keyCertSign") &&
                    add_extension(c.get(), c.get(), NID_ext_key_usage, "serverAuth,clientAuth") &&
                    add_extension(c.get(), c.get(), NID_subject_key_identifier, "hash") &&
                    add_extension(c.get(), c.get(), NID_subject_alt_name, alternative_names(hosts)) &&
                    X509_sign(c.get(), key.get(), EVP_sha256()) != 0;
  if (!good) return openssl_refusal("a self-signed certificate could not be made");
  return as_pem(c.get(), key.get());
}

loaded<identity> issue(const identity& authority, const subject& s) {
  const certificate_ptr ca = parse_certificate(authority.certificate);
  const key_ptr ca_key = parse_key(authority.key);
  if (!ca || !ca_key || X509_check_private_key(ca.get(), ca_key.get()) != 1)
    return openssl_refusal("the CA's certificate and key do not belong together");
  for (const std::string& name : s.names)
    if (!may_stand_in_extension(name))
      return refusal(std::format("'{}' is neither a DNS name nor an IP address", name));
  if (s.is_user && !s.names.empty()) return refusal("a user's certificate names no host");
  if (s.is_user && !may_name_user(s.common_name))
    return refusal("a user's name in a certificate has up to 64 letters, digits and characters of . - _ : * @");
  const key_ptr key(EVP_EC_gen("P-256"));
  if (!key) return openssl_refusal("no key could be made");
  const std::time_t now = std::time(nullptr);
  const std::time_t ca_expires = std::chrono::system_clock::to_time_t(time_of(X509_get0_notAfter(ca.get())));
  const certificate_ptr c = blank(s.common_name, key.get(), now + s.begins_in.count(),
                                  std::min<std::time_t>(now + s.valid.count(), ca_expires));
  X509_set_issuer_name(c.get(), X509_get_subject_name(ca.get()));
  const bool good =
      add_extension(c.get(), ca.get(), NID_basic_constraints, "critical,CA:FALSE") &&
      add_extension(c.get(), ca.get(), NID_key_usage, "critical,digitalSignature") &&
      add_extension(c.get(), ca.get(), NID_ext_key_usage, s.is_user ? "clientAuth" : "serverAuth,clientAuth") &&
      add_extension(c.get(), ca.get(), NID_subject_key_identifier, "hash") &&
      add_extension(c.get(), ca.get(), NID_authority_key_identifier, "keyid") &&
      (!s.is_user || add_user_name(c.get(), s.common_name)) &&
      (s.names.empty() || add_extension(c.get(), ca.get(), NID_subject_alt_name, alternative_names(s.names))) &&
      X509_sign(c.get(), ca_key.get(), EVP_sha256()) != 0;
  if (!good) return openssl_refusal(std::format("the certificate for {} could not be made", s.common_name));
  return as_pem(c.get(), key.get());
}

loaded<std::string> renew(const identity& authority, const std::string& certificate, const std::string& revoked,
                          std::chrono::seconds valid) {
  const certificate_ptr ca = parse_certificate(authority.certificate);
  const key_ptr ca_key = parse_key(authority.key);
  if (!ca || !ca_key || X509_check_private_key(ca.get(), ca_key.get()) != 1)
    return openssl_refusal("the CA's certificate and key do not belong together");
  const certificate_ptr old = parse_certificate(certificate);
  if (!old) return openssl_refusal("the certificate cannot be read");
  if (X509_check_ca(old.get()) != 0) return refusal("this is a CA. docs/operating/security.md says how to rotate one");
  if (X509_verify(old.get(), ca_key.get()) != 1) {
    ERR_clear_error();
    return refusal("another CA issued the certificate");
  }
  const crl_ptr list = revoked.empty() ? nullptr : parse_list(revoked);
  if (!revoked.empty() && !list) return openssl_refusal("the revocation list cannot be read");
  if (X509_REVOKED* entry = nullptr; list && X509_CRL_get0_by_cert(list.get(), &entry, old.get()) == 1)
    return refusal("the certificate is revoked. Issue one with a new key");
  const std::time_t now = std::time(nullptr);
  const std::time_t ca_expires = std::chrono::system_clock::to_time_t(time_of(X509_get0_notAfter(ca.get())));
  if (ca_expires <= now) return refusal("the CA has expired. docs/operating/security.md says how to rotate it");
  const certificate_ptr c = blank({}, X509_get0_pubkey(old.get()), now + subject().begins_in.count(),
                                  std::min<std::time_t>(now + valid.count(), ca_expires));
  bool good = X509_set_subject_name(c.get(), X509_get_subject_name(old.get())) == 1 &&
              X509_set_issuer_name(c.get(), X509_get_subject_name(ca.get())) == 1;
  for (int i = 0; good && i < X509_get_ext_count(old.get()); ++i)
    good = X509_add_ext(c.get(), X509_get_ext(old.get(), i), -1) == 1;
  if (!good || X509_sign(c.get(), ca_key.get(), EVP_sha256()) == 0)
    return openssl_refusal("the certificate could not be signed");
  return loaded<std::string>(boost::system::in_place_value,
                             pem_of([&](BIO* out) { return PEM_write_bio_X509(out, c.get()); }));
}

loaded<std::string> revoke(const identity& authority, const std::string& certificate, const std::string& before,
                           std::chrono::seconds valid) {
  const certificate_ptr ca = parse_certificate(authority.certificate);
  const key_ptr ca_key = parse_key(authority.key);
  const certificate_ptr revoked = parse_certificate(certificate);
  if (!ca || !ca_key) return openssl_refusal("the CA cannot be read");
  if (X509_check_private_key(ca.get(), ca_key.get()) != 1)
    return openssl_refusal("the CA's certificate and key do not belong together");
  if (!revoked) return openssl_refusal("the certificate to revoke cannot be read");
  if (X509_NAME_cmp(X509_get_issuer_name(revoked.get()), X509_get_subject_name(ca.get())) != 0)
    return refusal("the certificate was issued by another CA");
  crl_ptr list;
  if (!before.empty()) {
    list = parse_list(before);
    if (!list) return openssl_refusal("the earlier revocation list cannot be read");
    if (X509_NAME_cmp(X509_CRL_get_issuer(list.get()), X509_get_subject_name(ca.get())) != 0)
      return refusal("the earlier revocation list is another CA's, so it cannot revoke this certificate: move it away");
  } else {
    list.reset(X509_CRL_new());
    X509_CRL_set_version(list.get(), 1);
    X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(ca.get()));
  }
  const std::time_t now = std::time(nullptr);
  ASN1_TIME* const t = ASN1_TIME_set(nullptr, now);
  X509_REVOKED* already = nullptr;
  if (X509_CRL_get0_by_cert(list.get(), &already, revoked.get()) != 1) {
    X509_REVOKED* const entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(revoked.get()));
    X509_REVOKED_set_revocationDate(entry, t);
    X509_CRL_add0_revoked(list.get(), entry);
  }
  X509_CRL_set1_lastUpdate(list.get(), t);
  ASN1_TIME_set(t, now + valid.count());
  X509_CRL_set1_nextUpdate(list.get(), t);
  ASN1_TIME_free(t);
  X509_CRL_sort(list.get());
  if (X509_CRL_sign(list.get(), ca_key.get(), EVP_sha256()) == 0)
    return openssl_refusal("the revocation list could not be signed");
  return loaded<std::string>(boost::system::in_place_value,
                             pem_of([&](BIO* out) { return PEM_write_bio_X509_CRL(out, list.get()); }));
}

loaded<std::vector<certificate_facts>> describe_file(const std::string& path) {
  std::vector<certificate_ptr> all;
  if (std::string wrong = read_certificates(path, all); !wrong.empty()) return refusal(std::move(wrong));
  std::vector<certificate_facts> out;
  for (const certificate_ptr& one : all) out.push_back(facts_of(one.get()));
  return out;
}

} // namespace quorumd::tls
