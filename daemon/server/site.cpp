#include "daemon/server/site.hpp"

#include "config/phrases/plain_line.hpp"
#include "daemon/server/options.hpp"
#include "daemon/telemetry/logging.hpp"

#include <format>
#include <utility>

namespace quorumd::daemon {

void site::open(const config::settings& s, coro::loop& l) {
  loop_ = &l;
  socket_ = s.listen.admin.string();
  settings_ = s.link;
  links_.emplace(link::seams{.loop = l, .entropy = entropy_, .observer = *this});
  const std::string wrong = read_files();
  if (!wrong.empty()) telemetry::error("link_misconfigured", "link: {error}", wrong);
  hand_over(wrong);
}

std::string site::read_files() {
  const std::vector<std::string> paths{settings_.ca.string(), settings_.cert.string(), settings_.key.string()};
  if (files_are_read_ && !files_.differ_from(paths)) return {};
  files_.watch(paths);
  files_are_read_ = false;
  if (!has_files()) return {};
  tls::context_options o;
  o.certificate = settings_.cert.string();
  o.key = settings_.key.string();
  o.authorities = settings_.ca.string();
  o.peer_certificate = tls::demand::required;
  o.protocols = {tls::native_protocol};
  auto read = tls::context::load(o);
  if (!read) return read.error().what();
  files_are_read_ = true;
  ++certificates_;
  warned_.reset();
  if (context_) {
    context_->replace(std::move(*read));
    return {};
  }
  worker_ = std::make_unique<tls::handshake_workers>(1, "tls-link", coro::thread_worker::priority::normal);
  context_ = std::make_shared<tls::live_context>(std::move(*read));
  secure_ = std::make_unique<tls::secure_network>(
      plain_, tls::secure_network::options{.client = context_, .workers = worker_.get()});
  return {};
}

void site::hand_over(const std::string& fault) {
  is_cut_off_ = !fault.empty();
  link::options o{.line = {.centre = {.network = has_files() && fault.empty() ? secure_.get() : &plain_,
                                      .endpoints = {},
                                      .certificates = certificates_,
                                      .fault = fault},
                           .own = {.network = &plain_, .endpoints = {{.tcp = {}, .socket_path = socket_}}},
                           .check_every = settings_.check_every},
                  .reads = settings_.reads,
                  .writes = settings_.writes};
  if (context_ && !settings_.cert.empty())
    o.certificate_expiry_s = static_cast<std::uint64_t>(
        std::chrono::floor<std::chrono::seconds>(context_->current()->expires().time_since_epoch()).count());
  for (const std::string& item : settings_.endpoints) {
    const coro::endpoint at = endpoint_of(item);
    o.line.centre.endpoints.push_back({.tcp = {at.host, at.port}, .socket_path = {}});
    if (!has_files() && !config::address{at.host, at.port}.loopback())
      telemetry::warn(
          "link_without_tls",
          "THE LINK TO {address} HAS NO TLS: others on the network can read and change its traffic. Set link.ca", item);
  }
  loop_->post([this, o = std::move(o)] { links_->configure(o); });
}

void site::reload(const config::link_settings& s, reloaded& out) {
  const bool is_same = s == settings_;
  if (is_same && !has_files()) return;
  settings_ = s;
  const std::uint64_t before = certificates_;
  if (const std::string wrong = read_files(); !wrong.empty()) {
    if (is_same && !is_cut_off_) return out.refuse(std::format("link: it keeps its earlier files: {}", wrong));
    hand_over(wrong);
    return out.refuse(std::format("link: it is cut off until its files can be used: {}", wrong));
  }
  if (certificates_ != before) out.tell("link: it dials again, with its new certificates");
  hand_over();
}

void site::look(reloaded& out) {
  if (!has_files()) return;
  if (files_.have_changed()) reload(settings_, out);
  warn_of_expiry();
}

void site::warn_of_expiry() {
  using namespace std::chrono;
  if (!context_ || settings_.cert.empty() || (warned_ && steady_clock::now() - *warned_ < days(1))) return;
  const auto left = floor<days>(context_->current()->expires() - system_clock::now());
  if (left >= days(30)) return;
  warned_ = steady_clock::now();
  const auto files = context_->current();
  telemetry::warn("link_certificate_expires", "link: {certificate} {state}. {} at the centre, and put the result there",
                  files->expiring(), left < days(0) ? "has expired" : std::format("expires in {} days", left.count()),
                  files->expires_by_ca() ? "Renew that CA" : "Run 'quorumd cert renew'");
}

void site::mode_changed(const std::string& prefix, client::link_mode now, const std::string& why) {
  telemetry::log(now == client::link_mode::cut_off ? telemetry::severity::warn : telemetry::severity::info,
                 {"link_changed", "link of {prefix} is {mode}: {reason}", prefix, client::name_of(now),
                  phrases::plain_line(why, client::link_text_max)});
}

} // namespace quorumd::daemon
