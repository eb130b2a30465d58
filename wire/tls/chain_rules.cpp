#include "wire/tls/chain_rules.hpp"

#include "wire/host_names.hpp"
#include "wire/tls/error.hpp"

#include <algorithm>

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
  return is_for_members(o) && !allows(c, XKU_SSL_SERVER) ? verdict_only_for_clients : X509_V_OK;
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

/// A chain ends at the first trusted CA. The file of CAs may also have that CA's issuers, and a list may revoke one.
bool has_revoked_issuer(const context& own, X509_STORE_CTX* chain, X509* trusted) {
  certificate_ptr held;
  for (int i = 0; i < issuers_max && (X509_get_extension_flags(trusted) & EXFLAG_SS) == 0; ++i) {
    X509* issuer = nullptr;
    if (X509_STORE_CTX_get1_issuer(&issuer, chain, trusted) != 1) break;
    held.reset(issuer);
    if (own.is_revoked(issuer)) return true;
    trusted = issuer;
  }
  return false;
}

int check(X509_STORE_CTX* chain) {
  const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto& own = *static_cast<const context*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  X509* const c = X509_STORE_CTX_get_current_cert(chain);
  const int depth = X509_STORE_CTX_get_error_depth(chain);
  const bool is_last = depth + 1 == sk_X509_num(X509_STORE_CTX_get0_chain(chain));
  if (own.is_revoked(c) || (is_last && has_revoked_issuer(own, chain, c))) return X509_V_ERR_CERT_REVOKED;
  if (const int wrong = check_usage(own.options(), c); wrong != X509_V_OK) return wrong;
  if (depth == 0) return check_names(own, c, static_cast<const std::string*>(SSL_get_app_data(ssl)));
  // OpenSSL lets a trusted certificate sign although it does not say that it is a CA. Version 1 cannot say so.
  return (X509_get_extension_flags(c) & (EXFLAG_CA | EXFLAG_V1)) != 0 ? X509_V_OK : X509_V_ERR_INVALID_CA;
}

/// Called for each certificate of a chain, after OpenSSL has judged it.
int verify(int good, X509_STORE_CTX* chain) {
  if (good != 1) return good;
  const int wrong = check(chain);
  if (wrong != X509_V_OK) X509_STORE_CTX_set_error(chain, wrong);
  return wrong == X509_V_OK ? 1 : 0;
}

} // namespace

void apply_chain_rules(SSL_CTX* native, int verify_mode) {
  SSL_CTX_set_verify(native, verify_mode, verify);
  X509_VERIFY_PARAM* const rules = SSL_CTX_get0_param(native);
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN); // each certificate of the file is trusted, root or not
  X509_VERIFY_PARAM_set_purpose(rules, X509_PURPOSE_ANY);        // check_usage() decides
  // The common name is no host's name, so a CA's constraints on those do not concern it.
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  // Level 1 refuses signatures with SHA-1 and MD5, whatever the machine's openssl.cnf says.
  SSL_CTX_set_security_level(native, std::max(SSL_CTX_get_security_level(native), 1));
}

void expect_host(SSL* connection, const std::string* host) {
  SSL_set_app_data(connection, const_cast<std::string*>(host));
}

} // namespace quorumd::tls
