#include "wire/tls/chain_rules.hpp"

#include "wire/host_names.hpp"
#include "wire/tls/culprits.hpp"
#include "wire/tls/error.hpp"

#include <algorithm>
#include <memory>
#include <string>

namespace quorumd::tls {
namespace {

/// Limits the walk from a trusted CA to its issuers, which may sign each other.
constexpr int issuers_max = 8;

bool is_for_members(const context_options& o) {
  return std::ranges::count(o.protocols, member_protocol) != 0;
}

/// OpenSSL reports all usages for a certificate that names none.
bool allows(X509* c, std::uint32_t usage) {
  return (X509_get_extended_key_usage(c) & (usage | XKU_ANYEKU)) != 0;
}

/// The usages of a CA limit all certificates below it.
int check_usage(const context_options& o, X509* c) {
  if (!allows(c, o.server ? XKU_SSL_CLIENT : XKU_SSL_SERVER)) return X509_V_ERR_INVALID_PURPOSE;
  const bool also_serves = is_for_members(o) && o.member_names == naming::always;
  return also_serves && !allows(c, XKU_SSL_SERVER) ? verdict_only_for_clients : X509_V_OK;
}

bool has_several_common_names(const X509* c) {
  const X509_NAME* const subject = X509_get_subject_name(c);
  const int first = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  return first >= 0 && X509_NAME_get_index_by_NID(subject, NID_commonName, first) >= 0;
}

int check_names(const context& own, X509* c, const std::string* host) {
  const context_options& o = own.options();
  // OpenSSL's tools take the first common name and Go takes the last, so the CA may have checked either.
  const bool names_user = o.server && !is_for_members(o) && o.user == user_name::common_name;
  if (names_user && has_several_common_names(c)) return verdict_several_common_names;
  if (host != nullptr && !wire::covers_host(describe(c, user_name::none), *host)) return X509_V_ERR_HOSTNAME_MISMATCH;
  return own.is_allowed(c) ? X509_V_OK : X509_V_ERR_APPLICATION_VERIFICATION;
}

/// Null while OpenSSL completes this end's own chain, which belongs to no connection.
const context* context_of(const X509_STORE_CTX* chain) {
  const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  return ssl != nullptr ? static_cast<const context*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl))) : nullptr;
}

bool is_valid_now(const X509* c) {
  return X509_cmp_current_time(X509_get0_notBefore(c)) < 0 && X509_cmp_current_time(X509_get0_notAfter(c)) > 0;
}

/// Finds the best trusted CA that signed the certificate. OpenSSL's own search goes by key identifiers and tries no
/// signature, so it fails with two CAs of one name, and with a CA that was renewed. Without `verifies`, the caller
/// checks the signature of a CA that is the only one of its name.
certificate_ptr trusted_issuer(const context* own, X509_STORE_CTX* chain, X509* c, bool verifies) {
  STACK_OF(X509)* const named = X509_STORE_CTX_get1_certs(chain, X509_get_issuer_name(c));
  const int count = sk_X509_num(named);
  X509* issuer = nullptr;
  int best = -1;
  ERR_set_mark();
  for (int i = 0; i < count; ++i) {
    X509* const one = sk_X509_value(named, i);
    const bool fits = X509_check_issued(one, c) == X509_V_OK; // by its key identifier and its key's usage
    const bool is_plain = count == 1 && fits && !verifies;
    if (!is_plain && X509_verify(c, X509_get0_pubkey(one)) != 1) continue;
    const int rank = (is_valid_now(one) ? 4 : 0) + (own != nullptr && own->is_revoked(one) ? 0 : 2) + (fits ? 1 : 0);
    if (rank > best) {
      best = rank;
      issuer = one;
    }
  }
  ERR_pop_to_mark();
  if (issuer != nullptr) X509_up_ref(issuer);
  sk_X509_pop_free(named, X509_free);
  return certificate_ptr(issuer);
}

/// Whether the other end sent a valid certificate that may be the issuer.
bool has_sent_issuer(const X509_STORE_CTX* chain, X509* c) {
  STACK_OF(X509)* const sent = X509_STORE_CTX_get0_untrusted(chain);
  for (int i = 0; i < sk_X509_num(sent); ++i) {
    X509* const one = sk_X509_value(sent, i);
    if (one != c && X509_check_issued(one, c) == X509_V_OK && is_valid_now(one)) return true;
  }
  return false;
}

/// OpenSSL tries the certificates that were sent only if this finds nothing. So an unusable CA must not hide them.
int find_issuer(X509** issuer, X509_STORE_CTX* chain, X509* c) {
  const bool has_other = has_sent_issuer(chain, c);
  certificate_ptr found = trusted_issuer(context_of(chain), chain, c, has_other);
  if (found && has_other && !is_valid_now(found.get())) found.reset();
  *issuer = found.release();
  return *issuer != nullptr ? 1 : 0;
}

/// A chain ends at the first trusted CA. The file of CAs may also have that CA's issuers, and a list may revoke one.
certificate_ptr revoked_issuer(const context& own, X509_STORE_CTX* chain, X509* trusted) {
  certificate_ptr issuer;
  for (int i = 0; i < issuers_max && (X509_get_extension_flags(trusted) & EXFLAG_SS) == 0; ++i) {
    issuer = trusted_issuer(&own, chain, trusted, false);
    if (!issuer) break;
    if (own.is_revoked(issuer.get())) return issuer;
    trusted = issuer.get();
  }
  return nullptr;
}

/// A resumed session has only the other end's own certificate. So the session keeps the CAs that came with it.
void keep_issuers(const SSL* ssl, X509_STORE_CTX* chain) {
  std::string all;
  for (int i = 1; i < X509_STORE_CTX_get_num_untrusted(chain); ++i) {
    unsigned char* der = nullptr;
    const int bytes = i2d_X509(sk_X509_value(X509_STORE_CTX_get0_chain(chain), i), &der);
    if (bytes > 0) all.append(reinterpret_cast<const char*>(der), static_cast<std::size_t>(bytes));
    OPENSSL_free(der);
  }
  if (SSL_SESSION* const session = SSL_get_session(ssl); session != nullptr && !all.empty())
    SSL_SESSION_set1_ticket_appdata(session, all.data(), all.size());
}

int check(X509_STORE_CTX* chain) {
  const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const context& own = *context_of(chain);
  X509* const c = X509_STORE_CTX_get_current_cert(chain);
  const int depth = X509_STORE_CTX_get_error_depth(chain);
  const bool is_last = depth + 1 == sk_X509_num(X509_STORE_CTX_get0_chain(chain));
  if (own.is_revoked(c) || (is_last && revoked_issuer(own, chain, c))) return X509_V_ERR_CERT_REVOKED;
  if (const int wrong = check_usage(own.options(), c); wrong != X509_V_OK) return wrong;
  if (depth == 0) keep_issuers(ssl, chain);
  if (depth == 0) return check_names(own, c, static_cast<const std::string*>(SSL_get_app_data(ssl)));
  // OpenSSL lets a trusted certificate sign although it does not say that it is a CA. Version 1 cannot say so.
  return (X509_get_extension_flags(c) & (EXFLAG_CA | EXFLAG_V1)) != 0 ? X509_V_OK : X509_V_ERR_INVALID_CA;
}

/// Called for each certificate of a chain, after OpenSSL has judged it.
int verify(int good, X509_STORE_CTX* chain) {
  const int wrong = good == 1 ? check(chain) : X509_STORE_CTX_get_error(chain);
  if (good == 1 && wrong == X509_V_OK) return 1;
  X509_STORE_CTX_set_error(chain, wrong);
  const context& own = *context_of(chain);
  X509* const c = X509_STORE_CTX_get_current_cert(chain);
  const bool is_above = wrong == X509_V_ERR_CERT_REVOKED && !own.is_revoked(c);
  note_culprit(own, chain, is_above ? revoked_issuer(own, chain, c).get() : c);
  return 0;
}

} // namespace

void apply_chain_rules(SSL_CTX* native, int verify_mode) {
  SSL_CTX_set_verify(native, verify_mode, verify);
  X509_STORE_set_get_issuer(SSL_CTX_get_cert_store(native), find_issuer);
  X509_VERIFY_PARAM* const rules = SSL_CTX_get0_param(native);
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN); // each certificate of the file is trusted, root or not
  X509_VERIFY_PARAM_set_purpose(rules, X509_PURPOSE_ANY);        // check_usage() decides
  // The common name is no host's name, so a CA's constraints on those do not concern it.
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  // Level 1 refuses signatures with SHA-1 and MD5, whatever the machine's openssl.cnf says.
  SSL_CTX_set_security_level(native, std::max(SSL_CTX_get_security_level(native), 1));
}

bool is_chain_revoked(const context& now, const SSL* connection) {
  X509* last = SSL_get0_peer_certificate(connection);
  if (now.is_revoked(last)) return true;
  void* kept = nullptr;
  std::size_t bytes = 0;
  SSL_SESSION_get0_ticket_appdata(SSL_get_session(connection), &kept, &bytes);
  const auto* at = static_cast<const unsigned char*>(kept);
  const unsigned char* const end = at + bytes;
  certificate_ptr issuer;
  while (at != end) {
    issuer.reset(d2i_X509(nullptr, &at, end - at));
    last = issuer.get();
    if (last == nullptr || now.is_revoked(last)) return true;
  }
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> search(X509_STORE_CTX_new(),
                                                                               X509_STORE_CTX_free);
  X509_STORE* const trusted = SSL_CTX_get_cert_store(SSL_get_SSL_CTX(connection));
  return search && X509_STORE_CTX_init(search.get(), trusted, last, nullptr) == 1 &&
         revoked_issuer(now, search.get(), last);
}

void expect_host(SSL* connection, const std::string* host) {
  SSL_set_app_data(connection, const_cast<std::string*>(host));
}

bool allows_certificate_of(const context& judge, const context& other, std::string_view name, std::string_view host) {
  X509* const c = SSL_CTX_get0_certificate(other.native());
  if (c == nullptr || judge.options().peer_certificate == demand::off) return true;
  if (judge.options().member_names == naming::always && !host.empty())
    if (const auto its = describe(c, user_name::none); !wire::has_name(its, name) && !wire::covers_host(its, host))
      return false;
  return check_usage(judge.options(), c) == X509_V_OK && check_names(judge, c, nullptr) == X509_V_OK;
}

} // namespace quorumd::tls
