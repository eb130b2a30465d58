#include "daemon/server/security.hpp"

#include "daemon/server/listeners.hpp"
#include "daemon/server/options.hpp"
#include "daemon/telemetry/logging.hpp"
#include "wire/tls/authority.hpp"
#include "wire/tls/chain_rules.hpp"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::daemon {
namespace {

using config::tls_use;

/// From here on the log warns once a day, and the alert fires.
constexpr std::int64_t warn_days = 30;
constexpr auto warn_every = std::chrono::hours(24);

tls::demand demand_of(tls_use u) {
  return static_cast<tls::demand>(u); // the same words in the same order
}

/// The node's certificate, and the CAs for the other end's.
tls::context_options own_files(const config::tls_settings& s, const std::filesystem::path& authorities) {
  tls::context_options o;
  o.certificate = s.cert.string();
  o.key = s.key.string();
  o.authorities = authorities.string();
  if (!o.authorities.empty()) o.revocations = s.crl;
  o.other_authorities = (authorities == s.ca ? s.client_ca : s.ca).string();
  o.only_1_3 = s.only_v1_3;
  o.ciphers = s.ciphers;
  return o;
}

tls::context_options client_port_options(const config::tls_settings& s) {
  tls::context_options o = own_files(s, s.client_ca.empty() ? s.ca : s.client_ca);
  o.server = true;
  o.peer_certificate = demand_of(s.client_certs);
  o.allowed = s.client_names;
  o.user = static_cast<tls::user_name>(s.client_user); // the same words in the same order
  // A proxy offers both versions of HTTP, and its gRPC clients need h2. Browsers open a WebSocket with HTTP/1.1.
  o.protocols = {"h2", "http/1.1", tls::native_protocol, tls::invitation_protocol};
  return o;
}

tls::context_options metrics_port_options(const config::tls_settings& s) {
  tls::context_options o = client_port_options(s);
  o.protocols = {"http/1.1"};
  return o;
}

tls::context_options member_options(const config::tls_settings& s) {
  tls::context_options o = own_files(s, s.ca);
  if (!s.member_cert.empty()) {
    o.certificate = s.member_cert.string();
    o.key = s.member_key.string();
  }
  o.peer_certificate = tls::demand::required;
  o.allowed = s.member_names;
  o.protocols = {tls::member_protocol};
  return o;
}

tls::context_options members_port_options(const config::tls_settings& s) {
  using enum config::tls_checks;
  tls::context_options o = member_options(s);
  o.server = true;
  if (s.member_checks == given_names) o.member_names = tls::naming::unless_unnamed;
  if (s.member_checks >= issuer) o.member_names = tls::naming::never;
  if (s.member_checks >= dialed) o.peer_certificate = tls::demand::off;
  return o;
}

tls::context_options member_dial_options(const config::tls_settings& s) {
  tls::context_options o = member_options(s);
  if (!s.member_client_cert.empty()) {
    o.certificate = s.member_client_cert.string();
    o.key = s.member_client_key.string();
  }
  if (s.member_checks == config::tls_checks::none) {
    o.peer_certificate = tls::demand::off;
    o.member_names = tls::naming::never;
  }
  return o;
}

/// To ask a member at its client port.
tls::context_options client_options(const config::tls_settings& s) {
  // If members have certificates of their own, tls.ca may not know those of the client ports.
  const bool apart = (!s.member_cert.empty() || s.ca.empty()) && !s.client_ca.empty();
  tls::context_options o = own_files(s, apart ? s.client_ca : s.ca);
  o.peer_certificate = tls::demand::required;
  o.protocols = {tls::native_protocol};
  return o;
}

std::int64_t days_until(std::chrono::system_clock::time_point t) {
  const auto left = std::chrono::duration_cast<std::chrono::hours>(t - std::chrono::system_clock::now()).count();
  return std::max<std::int64_t>(left, 0) / 24;
}

} // namespace

std::shared_ptr<const tls::live_context> security::use(tls::context_options (*options)(const config::tls_settings&),
                                                       std::string& wrong) {
  if (!wrong.empty()) return nullptr;
  auto read = tls::context::load(options(settings_));
  if (!read) {
    wrong = read.error().what();
    return nullptr;
  }
  roles_.push_back({options, std::make_shared<tls::live_context>(std::move(*read))});
  return roles_.back().live;
}

std::string security::open(const config::settings& s, bool began_plain) {
  settings_ = s.tls;
  name_ = s.node.name;
  if (s.advertise.more_peers.empty()) host_ = s.advertise.peer.host;
  if (!settings_.any()) return {};
  watch_files();
  workers_ = std::make_unique<tls::handshake_workers>(crypto_threads_of(s));
  dial_worker_ = std::make_unique<tls::handshake_workers>(1, "tls-dial", coro::thread_worker::priority::normal);
  std::string wrong = check_own_name(settings_);
  if (settings_.clients != tls_use::off) {
    client_port_ = use(client_port_options, wrong);
    tls::secure_network::options o{.workers = dial_worker_.get(), .or_plain = settings_.clients == tls_use::optional};
    o.client = use(client_options, wrong);
    clients_ = std::make_unique<tls::secure_network>(plain_, std::move(o));
  }
  if (settings_.metrics != tls_use::off) metrics_port_ = use(metrics_port_options, wrong);
  if (settings_.members != tls_use::off || settings_.members_by_url) {
    members_port_worker_ = std::make_unique<tls::handshake_workers>(1, "tls-members");
    tls::secure_network::options o{.workers = members_port_worker_.get(),
                                   .dial_workers = dial_worker_.get(),
                                   .names_host = false,
                                   .or_plain = settings_.members == tls_use::optional,
                                   .follows_schemes = settings_.members_by_url,
                                   .usually_plain = began_plain || settings_.members == tls_use::off};
    o.client = use(member_dial_options, wrong);
    if (settings_.members != tls_use::off) o.server = use(members_port_options, wrong);
    members_ = std::make_unique<tls::secure_network>(plain_, std::move(o));
  }
  if (!wrong.empty()) return std::format("TLS: {}", wrong);
  for (const std::string& warning : warnings()) telemetry::warn("tls_warning", "TLS: {reason}", warning);
  if (settings_.members != tls_use::off && settings_.trust_unknown_members)
    telemetry::warn("unknown_members_trusted",
                    "TLS: tls.trust_unknown_members lets every node with a member's certificate claim to be a member. "
                    "Remove it and restart once this node has caught up");
  count_days();
  return {};
}

std::vector<std::string> security::warnings() const {
  std::vector<std::string> all;
  for (const role& r : roles_) {
    const auto files = r.live->current();
    for (const std::string& warning : files->warnings())
      if (std::ranges::count(all, warning) == 0) all.push_back(warning);
  }
  return all;
}

/// With a user's certificate, or with another name in it, the other members would refuse this node.
std::string security::check_own_name(const config::tls_settings& s) const {
  if (settings_.members == tls_use::off || settings_.members_by_host || s.member_checks == config::tls_checks::none)
    return {};
  const std::string file = member_options(s).certificate;
  const auto found = tls::describe_file(file);
  if (!found) return found.error().what();
  const std::vector<std::string>& names = found->front().names;
  if (found->front().is_user)
    return std::format(
        "{}: the certificate is a user's. The extended key usage of a member's allows servers and clients", file);
  if (std::ranges::count(names, name_) != 0) return {};
  return std::format("{}: the certificate is for {}, and this node is {}. A member's certificate has the member's name "
                     "among its alternative names",
                     file, names.empty() ? "no name" : absl::StrJoin(names, ", "), name_);
}

std::string security::read_all(const config::tls_settings& s) {
  if (std::string wrong = check_own_name(s); !wrong.empty()) return wrong;
  std::vector<std::shared_ptr<const tls::context>> fresh;
  for (const role& r : roles_) {
    auto read = tls::context::load(r.options(s));
    if (!read) return read.error().what();
    const auto now = std::chrono::system_clock::now();
    if ((*read)->expires() <= now && r.live->current()->expires() > now)
      return std::format("{}: the certificate has expired, and the one in use has not", (*read)->expiring());
    fresh.push_back(std::move(*read));
  }
  // Open connections would hide such a mistake until the next restart. This member's rules stand for the others'.
  const auto place_of = [this](auto options) {
    return static_cast<std::size_t>(std::ranges::find(roles_, options, &role::options) - roles_.begin());
  };
  const std::size_t port = place_of(members_port_options);
  const std::size_t dial = place_of(member_dial_options);
  for (const auto& [judge, shown] : {std::pair(port, dial), std::pair(dial, port)})
    if (port != roles_.size() && !tls::allows_certificate_of(*fresh[judge], *fresh[shown], name_, host_) &&
        tls::allows_certificate_of(*fresh[judge], *roles_[shown].live->current(), name_, host_))
      return std::format("{}: members would refuse the certificate. Its usage must allow servers and clients, and its "
                         "names must fit this member and tls.member_names",
                         fresh[shown]->options().certificate);
  for (std::size_t i = 0; i < roles_.size(); ++i) roles_[i].live->replace(std::move(fresh[i]));
  return {};
}

void security::reload(const config::tls_settings& s, reloaded& out) {
  if (!any()) return;
  settings_ = s; // also if they cannot be used now: their files may be corrected
  watch_files();
  if (const std::string wrong = read_all(s); !wrong.empty()) {
    out.refuse(std::format("TLS: the files were not taken, and those read before stay in use: {}", wrong));
    return;
  }
  for (const std::string& warning : warnings()) out.warn(std::format("TLS: {}", warning));
  warned_ = {};
  count_days();
  out.tell(std::format("TLS: certificates, keys and revocation lists were read again; this node's certificate is valid "
                       "for {} more days",
                       days_left_.load()));
}

void security::look(reloaded& out) {
  if (!any()) return;
  if (files_.have_changed()) reload(settings_, out);
  count_days();
}

void security::count_days() {
  const auto soonest =
      std::ranges::min(roles_, {}, [](const role& r) { return r.live->current()->expires(); }).live->current();
  const auto expires = soonest->expires();
  const std::int64_t days = days_until(expires);
  days_left_ = days;
  const auto now = std::chrono::steady_clock::now();
  if (days >= warn_days || (warned_.time_since_epoch().count() != 0 && now - warned_ < warn_every)) return;
  warned_ = now;
  if (expires <= std::chrono::system_clock::now())
    telemetry::error(
        "certificate_expired",
        "TLS: {certificate} has expired: nobody who verifies it connects to this node. Put a new certificate there",
        soonest->expiring());
  else
    telemetry::warn(
        "certificate_expires",
        "TLS: {certificate} expires in {days} days. Put a new certificate there{}: it is taken without a restart",
        soonest->expiring(), days, soonest->expires_by_ca() ? "" : " ('quorumd cert renew')");
}

void security::watch_files() {
  const config::tls_settings& s = settings_;
  std::vector<std::string> paths{s.cert.string(),
                                 s.key.string(),
                                 s.ca.string(),
                                 s.client_ca.string(),
                                 s.member_cert.string(),
                                 s.member_key.string(),
                                 s.member_client_cert.string(),
                                 s.member_client_key.string()};
  paths.insert(paths.end(), s.crl.begin(), s.crl.end());
  files_.watch(std::move(paths));
}

std::unique_ptr<coro::acceptor> security::secure(std::unique_ptr<coro::acceptor> a, const client_listener& l) {
  const auto& files = l.only_metrics ? metrics_port_ : client_port_;
  if (l.plain || !files) return a;
  const tls_use use = l.only_metrics ? settings_.metrics : settings_.clients;
  return tls::secure(std::move(a), files, workers_.get(), l.or_plain || use == tls_use::optional);
}

std::vector<std::string> exposures(const config::settings& s) {
  std::vector<std::string> out;
  const auto check = [&](const config::address& at, tls_use use, const char* advice) {
    if (at.host.empty() || at.loopback() || use == tls_use::required) return;
    out.push_back(std::format("LISTENING ON {} WITHOUT TLS: others on the network can read and change its traffic. {}",
                              at.text(), advice));
  };
  for (const client_listener& l : client_listeners(s)) {
    if (l.only_metrics) continue;
    const bool plain = l.plain || l.or_plain;
    check(l.at, plain ? tls_use::off : s.tls.clients,
          plain ? "Keep it on a trusted network" : "Set tls.clients=required, or keep it on a trusted network");
  }
  const char* const for_peers = "Set tls.members=required, or keep it on a trusted network";
  if (!s.cluster.by_charter()) check(s.listen.peer, s.tls.members, for_peers);
  for (const std::string& more : s.listen.more_peers) {
    const config::url u = *config::parse_url_or_place(more, true);
    check(u.at, u.tls ? s.tls.members : tls_use::off, for_peers);
  }
  return out;
}

} // namespace quorumd::daemon
