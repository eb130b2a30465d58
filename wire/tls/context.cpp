#include "wire/tls/context.hpp"

#include "coro/utc.hpp"
#include "wire/host_names.hpp"
#include "wire/tls/chain_rules.hpp"
#include "wire/tls/culprits.hpp"
#include "wire/tls/error.hpp"
#include "wire/tls/openssl.hpp"
#include "wire/tls/pem.hpp"
#include "wire/tls/server_name.hpp"
#include "wire/tls/system_authorities.hpp"

#include <arpa/inet.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <format>
#include <stdexcept>
#include <string_view>

namespace quorumd::tls {
namespace {

/// One system call reads up to this many bytes, which are several records.
constexpr std::size_t read_ahead_bytes = std::size_t{64} * 1024;
constexpr const char* ciphers_of_1_2 = "ECDHE+AESGCM:ECDHE+CHACHA20";
/// AES-128 comes first, as in browsers and Go. It takes a fifth less time than AES-256.
constexpr const char* ciphers_of_1_3 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

std::string text_of(const ASN1_STRING* s) {
  unsigned char* text = nullptr;
  const int n = ASN1_STRING_to_UTF8(&text, s);
  if (n < 0) return {};
  std::string out(reinterpret_cast<const char*>(text), static_cast<std::size_t>(n));
  OPENSSL_free(text);
  return !out.contains('\0') ? out : std::string(); // half a name could be another one's
}

/// Empty if there are several.
std::string common_name_of(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) return {};
  return text_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
}

std::string address_text(const ASN1_OCTET_STRING* address) {
  const int bytes = ASN1_STRING_length(address);
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (bytes != 4 && bytes != 16) return {};
  ::inet_ntop(bytes == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(address), text.data(), text.size());
  return text.data();
}

/// `cn:` and `host:` limit an allowed name to one kind, as etcd's flags do.
bool matches(const coro::certificate& c, std::string_view allowed) {
  constexpr std::string_view common = "cn:";
  constexpr std::string_view host = "host:";
  if (allowed.starts_with(common)) return !c.common_name.empty() && allowed.substr(common.size()) == c.common_name;
  if (allowed.starts_with(host)) return wire::covers_host(c, allowed.substr(host.size()));
  return !allowed.empty() && (allowed == c.common_name || allowed == c.user || wire::has_name(c, allowed));
}

int choose_protocol(SSL* ssl, const unsigned char** out, unsigned char* out_bytes, const unsigned char* offered,
                    unsigned int offered_bytes, void* own) {
  const auto& ours = *static_cast<const std::string*>(own);
  unsigned char* chosen = nullptr;
  const int how = SSL_select_next_proto(&chosen, out_bytes, reinterpret_cast<const unsigned char*>(ours.data()),
                                        static_cast<unsigned>(ours.size()), offered, offered_bytes);
  *out = chosen;
  if (how != OPENSSL_NPN_NEGOTIATED) return SSL_TLSEXT_ERR_ALERT_FATAL;
  if (std::string_view(reinterpret_cast<const char*>(chosen), *out_bytes) == invitation_protocol)
    SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
  return SSL_TLSEXT_ERR_OK;
}

} // namespace

void throw_exception_from_error(const refusal& e, const boost::source_location&) {
  throw std::runtime_error(e.what());
}

struct context::list {
  crl_ptr crl;
};

context::context(const context_options& o)
    : options_(o)
    , native_(SSL_CTX_new(o.server ? TLS_server_method() : TLS_client_method())) {}

context::~context() {
  SSL_CTX_free(native_);
}

loaded<std::shared_ptr<const context>> context::load(const context_options& o) {
  std::shared_ptr<context> made(new context(o));
  if (made->native_ == nullptr) return refusal("OpenSSL cannot be used");
  if (std::string wrong = made->read_all(); !wrong.empty()) return refusal(std::move(wrong));
  return std::shared_ptr<const context>(std::move(made));
}

std::string context::read_all() {
  SSL_CTX_set_app_data(native_, this);
  SSL_CTX_set_min_proto_version(native_, options_.only_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(native_, ciphers_of_1_2);
  SSL_CTX_set_ciphersuites(native_, ciphers_of_1_3);
  // Many clients end a connection without TLS' own goodbye. The protocols above tell what is whole.
  SSL_CTX_set_options(native_, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(native_, SSL_MODE_RELEASE_BUFFERS); // an idle connection then holds no buffers
  SSL_CTX_set_read_ahead(native_, 1);
  SSL_CTX_set_default_read_buffer_len(native_, read_ahead_bytes);
  SSL_CTX_set_session_cache_mode(native_, SSL_SESS_CACHE_OFF); // sessions live in the clients' tickets
  SSL_CTX_set_num_tickets(native_, 1);
  static constexpr std::string_view session_context = "quorumd";
  SSL_CTX_set_session_id_context(native_, reinterpret_cast<const unsigned char*>(session_context.data()),
                                 session_context.size());
  const int mode = options_.peer_certificate == demand::off ? SSL_VERIFY_NONE
                   : options_.peer_certificate == demand::optional && options_.server
                       ? SSL_VERIFY_PEER
                       : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  apply_chain_rules(native_, mode);
  choose_protocols();
  if (options_.server) read_server_names(native_);
  if (options_.own_key) return show_key();
  for (auto read :
       {&context::limit_ciphers, &context::read_identity, &context::read_authorities, &context::read_revocations})
    if (std::string wrong = (this->*read)(); !wrong.empty()) return wrong;
  return {};
}

/// Only removes ciphers, so a weak one in the list stays off.
std::string context::limit_ciphers() {
  if (options_.ciphers.empty() || options_.only_1_3) return {};
  std::string kept;
  const auto* const all = SSL_CTX_get_ciphers(native_);
  for (int i = 0; i < sk_SSL_CIPHER_num(all); ++i) {
    const SSL_CIPHER* const c = sk_SSL_CIPHER_value(all, i);
    for (const std::string& name : options_.ciphers) // Go also has names for ChaCha20 without the hash
      if (name == SSL_CIPHER_standard_name(c) || name + "_SHA256" == SSL_CIPHER_standard_name(c))
        kept.append(SSL_CIPHER_get_name(c)).append(":");
  }
  if (SSL_CTX_set_cipher_list(native_, kept.c_str()) == 1) return {};
  ERR_clear_error();
  return "the list of ciphers needs one of TLS 1.2 with ECDHE and with AES-GCM or ChaCha20";
}

void context::choose_protocols() {
  for (const std::string& p : options_.protocols) protocols_.append(1, static_cast<char>(p.size())).append(p);
  if (protocols_.empty()) return;
  if (options_.server)
    SSL_CTX_set_alpn_select_cb(native_, choose_protocol, &protocols_);
  else
    SSL_CTX_set_alpn_protos(native_, reinterpret_cast<const unsigned char*>(protocols_.data()),
                            static_cast<unsigned>(protocols_.size()));
}

/// The certificate only carries the key. The handshake still proves that each end holds its own.
std::string context::show_key() {
  SSL_CTX_set_verify(native_, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(native_, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  SSL_CTX_set_num_tickets(native_, 0);
  EVP_PKEY* const key = options_.own_key->native();
  const certificate_ptr own(X509_new());
  X509_gmtime_adj(X509_getm_notBefore(own.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(own.get()), 0);
  const bool shown = X509_set_pubkey(own.get(), key) == 1 && X509_sign(own.get(), key, nullptr) > 0 &&
                     SSL_CTX_use_certificate(native_, own.get()) == 1 && SSL_CTX_use_PrivateKey(native_, key) == 1;
  return shown ? std::string() : std::format("OpenSSL refuses the member's key: {}", take_openssl_error().message());
}

std::string context::read_identity() {
  if (options_.certificate.empty()) return {};
  std::vector<certificate_ptr> chain;
  if (std::string wrong = read_certificates(options_.certificate, chain); !wrong.empty()) return wrong;
  key_ptr key;
  if (std::string wrong = read_key(options_.key, key); !wrong.empty()) return wrong;
  X509* const own = chain.front().get();
  if (X509_check_private_key(own, key.get()) != 1) {
    ERR_clear_error();
    return std::format("{}: the key does not belong to the certificate in {}", options_.key, options_.certificate);
  }
  if (SSL_CTX_use_certificate(native_, own) != 1 || SSL_CTX_use_PrivateKey(native_, key.get()) != 1) {
    const char* const why = ERR_reason_error_string(ERR_peek_error());
    std::string text =
        std::format("{}: OpenSSL refuses it: {}", options_.certificate, why != nullptr ? why : "for no reason");
    ERR_clear_error();
    return text;
  }
  for (std::size_t i = 1; i < chain.size(); ++i) SSL_CTX_add1_chain_cert(native_, chain[i].get());
  expiry first = first_to_expire(options_, chain);
  expires_ = first.at;
  expiring_ = std::move(first.name);
  if (X509_cmp_current_time(X509_get0_notBefore(own)) > 0)
    warnings_.push_back(std::format("{}: the certificate is valid only from {}", options_.certificate,
                                    coro::utc_text(time_of(X509_get0_notBefore(own)), coro::time_form::readable)));
  struct stat file{};
  if (::stat(options_.key.c_str(), &file) == 0 && (file.st_mode & S_IROTH) != 0)
    warnings_.push_back(
        std::format("{}: every user of this machine can read the private key: chmod o-r it", options_.key));
  return {};
}

std::string context::read_authorities() {
  if (const bool named = options_.authorities == system_authorities; named || options_.authorities.empty()) {
    if ((named || !options_.server) && options_.peer_certificate != demand::off) trust(native_, system_places());
    return {};
  }
  std::vector<certificate_ptr> all;
  if (std::string wrong = read_certificates(options_.authorities, all); !wrong.empty()) return wrong;
  for (const certificate_ptr& one : all) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(native_), one.get());
    if (options_.server && options_.peer_certificate != demand::off) SSL_CTX_add_client_CA(native_, one.get());
    if (X509_cmp_current_time(X509_get0_notAfter(one.get())) < 0)
      warnings_.push_back(std::format("{}: the CA {} has expired, and with it all certificates that it issued",
                                      options_.authorities, name_text(X509_get_subject_name(one.get()))));
  }
  ERR_clear_error();
  return {};
}

std::string context::read_revocations() {
  if (options_.revocations.empty()) return {};
  std::vector<certificate_ptr> authorities;
  for (const std::string& file : {options_.authorities, options_.other_authorities}) {
    if (file.empty() || file == system_authorities) continue;
    if (std::string wrong = read_certificates(file, authorities); !wrong.empty()) return wrong;
  }
  for (const std::string& path : options_.revocations) {
    std::vector<crl_ptr> found;
    if (std::string wrong = read_revocation_lists(path, found); !wrong.empty()) return wrong;
    for (crl_ptr& crl : found) {
      const std::string issuer = name_text(X509_CRL_get_issuer(crl.get()));
      const auto ca = std::find_if(authorities.begin(), authorities.end(), [&](const certificate_ptr& a) {
        return X509_NAME_cmp(X509_get_subject_name(a.get()), X509_CRL_get_issuer(crl.get())) == 0 &&
               X509_CRL_verify(crl.get(), X509_get0_pubkey(a.get())) == 1;
      });
      ERR_clear_error();
      // A CA's list outlives the CA during a rotation. A refusal of the files would keep that CA trusted. The list
      // stays in force, because it may also be that of an intermediate CA which only the other end shows.
      if (ca == authorities.end() && !authorities.empty())
        warnings_.push_back(std::format("{}: the revocation list of {} is signed by none of the trusted CAs. It stays "
                                        "in force. If its CA is retired, remove it from tls.crl",
                                        path, issuer));
      const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(crl.get());
      if (next != nullptr && X509_cmp_current_time(next) < 0)
        warnings_.push_back(std::format("{}: a newer revocation list of {} was due on {}; this one stays in force",
                                        path, issuer, coro::utc_text(time_of(next), coro::time_form::readable)));
      lists_.push_back({std::move(crl)});
    }
  }
  return {};
}

bool context::is_revoked(x509_st* certificate) const {
  return std::any_of(lists_.begin(), lists_.end(), [&](const list& l) {
    X509_REVOKED* entry = nullptr;
    return X509_NAME_cmp(X509_CRL_get_issuer(l.crl.get()), X509_get_issuer_name(certificate)) == 0 &&
           X509_CRL_get0_by_cert(l.crl.get(), &entry, certificate) == 1;
  });
}

bool context::is_allowed(x509_st* certificate) const {
  if (options_.allowed.empty()) return true;
  const coro::certificate c = describe(certificate, options_.user);
  return std::ranges::any_of(options_.allowed, [&](const std::string& name) { return matches(c, name); });
}

coro::certificate describe(x509_st* certificate, user_name user) {
  coro::certificate out;
  out.common_name = common_name_of(certificate);
  const names_ptr names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::string alternative;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const n = sk_GENERAL_NAME_value(names.get(), i);
    const bool is_text = n->type == GEN_DNS || n->type == GEN_EMAIL || n->type == GEN_URI;
    std::string text = is_text                ? text_of(n->d.ia5)
                       : n->type == GEN_IPADD ? address_text(n->d.iPAddress)
                                              : std::string();
    if (is_text && alternative.empty()) alternative = text;
    // An address among the DNS names would escape a CA's constraints on addresses.
    const bool names_host = n->type == GEN_IPADD || (n->type == GEN_DNS && !wire::is_ip_address(text));
    if (!text.empty() && names_host) out.names.push_back(std::move(text));
  }
  if (const EVP_PKEY* key = X509_get0_pubkey(certificate); key != nullptr && EVP_PKEY_is_a(key, "ED25519") == 1) {
    out.key.resize(sizeof(ed25519_key::key_bytes));
    std::size_t size = out.key.size();
    if (EVP_PKEY_get_raw_public_key(key, room_of(out.key), &size) != 1) out.key.clear();
  }
  if (user != user_name::none) out.user = user == user_name::common_name ? out.common_name : alternative;
  return out;
}

} // namespace quorumd::tls
