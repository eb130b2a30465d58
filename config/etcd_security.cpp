#include "config/etcd_translation.hpp"
#include "config/values.hpp"

#include <algorithm>
#include <format>
#include <set>

namespace quorumd::config {
namespace {

constexpr const char* system_cas = "<system>";

/// Each of the two flags allows one kind of name in a certificate.
void copy_names(translation& t, const char* key, const char* common_names, const char* hosts) {
  std::vector<std::string> names;
  for (const auto& [flag, kind] : {std::pair(common_names, "cn:"), {hosts, "host:"}})
    for (const std::string& name : t.list(flag)) names.push_back(kind + name);
  t.set_list(key, t.flags.has(common_names) ? common_names : hosts, names);
}

/// Names the files where etcd has them, and asks for a certificate there. etcd then forgets the `ignored` flags.
void sign_itself(translation& t, const char* flag, const std::string& key_prefix, const char* folder_name,
                 std::initializer_list<const char*> url_flags, std::initializer_list<const char*> ignored) {
  const auto folder = std::filesystem::path(t.flags.data_dir()) / "fixtures" / folder_name;
  std::set<std::string> hosts{"localhost", "127.0.0.1"};
  for (const char* url_flag : url_flags)
    for (const url& u : t.urls(url_flag))
      if (!u.at.wildcard() && !u.at.is_socket()) hosts.insert(u.at.host);
  const char* const validity = "self-signed-cert-validity";
  const auto years = static_cast<std::int64_t>(t.within(validity, t.number(validity, 1), 1, 100));
  t.make({folder, {hosts.begin(), hosts.end()}, std::chrono::hours(24 * 365) * years});
  t.set(key_prefix + "cert", flag, folder / "cert.pem");
  t.set(key_prefix + "key", flag, folder / "key.pem");
  for (const char* other : ignored)
    if (t.flags.has(other))
      t.note(other, std::format("it has no effect beside --{}, as in etcd. No certificate is checked", flag));
}

void client_certificates(translation& t, const char* listener) {
  if (t.flags.has("auto-tls") && !t.flags.has("cert-file")) {
    t.note("auto-tls", "TLS with clients encrypts, but proves nobody's identity");
    return sign_itself(
        t, "auto-tls", "tls.", "client", {"listen-client-urls", "advertise-client-urls"},
        {"trusted-ca-file", "client-cert-auth", "client-cert-allowed-cn", "client-cert-allowed-hostname"});
  }
  if (!t.flags.has("cert-file") || !t.flags.has("key-file"))
    t.wrong(listener, "expected --cert-file and --key-file, or --auto-tls, beside https");
  t.copy("tls.cert", "cert-file");
  t.copy("tls.key", "key-file");
  copy_names(t, "tls.client_names", "client-cert-allowed-cn", "client-cert-allowed-hostname");
  if (!t.flags.has("trusted-ca-file") && !t.flags.has("client-cert-auth")) return;
  if (!t.flags.has("trusted-ca-file"))
    t.note("client-cert-auth", "without --trusted-ca-file, every CA of the operating system can name a user");
  t.set("tls.client_ca", "trusted-ca-file", t.flags.text("trusted-ca-file", system_cas));
  t.set("tls.client_certs", "trusted-ca-file", "required");
  if (!t.flags.has("client-cert-auth")) t.set("tls.client_user", "client-cert-auth", "none");
}

const char* member_checks(const etcd_flags& flags) {
  if (!flags.has("peer-trusted-ca-file") && !flags.has("peer-client-cert-auth")) return "dialed";
  if (flags.has("peer-skip-client-san-verification")) return "issuer";
  return flags.has("peer-client-cert-file") ? "given_names" : "";
}

/// A member with http also needs its files, to dial those that have https already.
void member_certificates(translation& t, bool listens) {
  std::error_code missing;
  const bool signs_itself = t.flags.has("peer-auto-tls") && !t.flags.has("peer-cert-file");
  if (!listens && !signs_itself && !std::filesystem::exists(t.flags.text("peer-cert-file"), missing)) return;
  t.set("tls.members_by_host", "peer-cert-file", "true");
  t.set("tls.members_by_url", "peer-cert-file", "true");
  if (signs_itself) {
    t.set("tls.member_checks", "peer-auto-tls", "none");
    return sign_itself(
        t, "peer-auto-tls", "tls.member_", "peer", {"listen-peer-urls", "initial-advertise-peer-urls"},
        {"peer-trusted-ca-file", "peer-client-cert-auth", "peer-cert-allowed-cn", "peer-cert-allowed-hostname"});
  }
  if (!t.flags.has("peer-cert-file") || !t.flags.has("peer-key-file"))
    t.wrong(listens ? "listen-peer-urls" : "peer-cert-file",
            listens ? "expected --peer-cert-file and --peer-key-file, or --peer-auto-tls, beside https"
                    : "expected --peer-key-file beside it");
  t.copy("tls.member_cert", "peer-cert-file");
  t.copy("tls.member_key", "peer-key-file");
  t.copy("tls.member_client_cert", "peer-client-cert-file");
  t.copy("tls.member_client_key", "peer-client-key-file");
  t.set("tls.ca", "peer-trusted-ca-file", t.flags.text("peer-trusted-ca-file", system_cas));
  t.set("tls.member_checks", "peer-cert-file", member_checks(t.flags));
  copy_names(t, "tls.member_names", "peer-cert-allowed-cn", "peer-cert-allowed-hostname");
}

/// Go cannot limit the suites of TLS 1.3, so they stay on whatever the list says.
void versions_and_ciphers(translation& t) {
  const std::string lowest = t.flags.text("tls-min-version", "TLS1.2");
  if (lowest != "TLS1.2" && lowest != "TLS1.3")
    t.wrong("tls-min-version", std::format("expected TLS1.2 or TLS1.3, got {}", in_quotes(lowest)));
  const std::vector<std::string> suites = t.list("cipher-suites");
  bool has_modern = suites.empty();
  for (const std::string& s : suites) {
    if (!s.starts_with("TLS_"))
      t.wrong("cipher-suites",
              std::format("expected names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, got {}", in_quotes(s)));
    has_modern |= s.starts_with("TLS_ECDHE_") && (s.contains("_GCM_") || s.contains("_CHACHA20_"));
  }
  if (!has_modern)
    t.note("cipher-suites", "TLS 1.2 is off, because the list has no suite with ECDHE and AES-GCM or ChaCha20");
  t.set_list("tls.ciphers", "cipher-suites", suites);
  if (lowest == "TLS1.3" || !has_modern) t.set("tls.only_v1_3", "tls-min-version", "true");
}

void json_web_tokens(translation& t) {
  const char* const flag = "auth-token";
  std::map<std::string, std::string> options;
  for (const std::string& part : t.list(flag))
    options[part.substr(0, part.find('='))] = part.substr(part.find('=') + 1);
  if (options["sign-method"].empty() || (options["priv-key"].empty() && options["pub-key"].empty()))
    t.wrong(flag, "expected sign-method, and priv-key or pub-key, after jwt");
  t.set("auth.jwt_method", flag, options["sign-method"]);
  t.set("auth.jwt_signing_key", flag, options["priv-key"]);
  if (options["priv-key"].empty()) return t.set_list("auth.jwt_keys", flag, {options["pub-key"]});
  if (options["ttl"].empty()) return;
  const std::uint64_t ms = t.within(flag, t.milliseconds_in(flag, options["ttl"]), 1000, 2'592'000'000, " ms as ttl");
  t.set("auth.token_lifetime", flag, format_duration(std::chrono::milliseconds(ms)));
}

void tokens(translation& t) {
  t.set("auth.open_members_and_renewals", "auth-token", "auto");
  const std::uint64_t cost = t.number("bcrypt-cost");
  const bool is_bcrypts = cost >= 4 && cost <= 31; // etcd replaces any other
  t.set("auth.bcrypt_cost", "bcrypt-cost", std::to_string(is_bcrypts ? t.within("bcrypt-cost", cost, 4, 14) : 10));
  const std::string text = t.flags.text("auth-token", "simple");
  const std::string kind = text.substr(0, text.find(','));
  if (kind == "simple")
    t.copy_number("auth.token_lifetime", "auth-token-ttl", 60, 2'592'000, "s");
  else if (kind == "jwt")
    json_web_tokens(t);
  else
    t.wrong("auth-token", std::format("expected simple, or jwt with its options, got {}", in_quotes(text)));
}

} // namespace

void translate_security(translation& t, secure_ports tls) {
  if (tls.clients || tls.metrics) client_certificates(t, tls.clients ? "listen-client-urls" : "listen-metrics-urls");
  member_certificates(t, tls.peers);
  std::vector<std::string> lists = t.list("client-crl-file");
  for (const std::string& file : t.list("peer-crl-file")) lists.push_back(file);
  t.set_list("tls.crl", "client-crl-file", lists);
  versions_and_ciphers(t);
  tokens(t);
}

} // namespace quorumd::config
