#include "daemon/api/native/request_router.hpp"

#include "daemon/api/auth/jwt.hpp"
#include "daemon/api/native/reply_encoding.hpp"

#include <algorithm>
#include <variant>

namespace quorumd::api {
namespace {

template <class... Cases>
struct request_cases : Cases... {
  using Cases::operator()...;
};
template <class... Cases>
request_cases(Cases...) -> request_cases<Cases...>;

/// A password in clear, on its way to the group.
node::password_request owned(const client::password_request& p) {
  using kind = node::password_request::kind;
  const kind what = p.what == client::password_use::log_in     ? kind::log_in
                    : p.what == client::password_use::add_user ? kind::add_user
                                                               : kind::set_password;
  return {.what = what, .name = std::string(p.name), .password = std::string(p.password)};
}

} // namespace

void request_router::take(const client::client_request& r) {
  service& s = parts_.service;
  const service::time_limits until = s.limits(r.limits.remaining, r.limits.leader_wait);
  if (!token_.empty()) by_ = s.caller_with(token_); // a JWT may have expired meanwhile
  s.meet(by_);
  const request_cases route{
      [&](const kv::command& c) { s.write(r.id, native_plain_slot, until, by_, c, r.call); },
      [&](const client::range_read& read) { s.range(r.id, native_plain_slot, until, by_, read); },
      [&](const client::password_request& p) { s.password(r.id, native_plain_slot, until, by_, owned(p)); },
      [&](const client::health_request&) { s.check_health(r.id, native_health_slot, until, by_); },
      [&](const client::watch_request& w) { parts_.watches.take(r.id, by_, w); },
      [&](const client::metrics_request&) { parts_.diagnostics.take_metrics(r.id); },
      [&](const client::profile_request& p) { parts_.diagnostics.take_profile(r.id, p); },
      [&](const client::client_hello& h) { greet(r.id, h); },
      [&](const auto& other) { parts_.admin.take({.id = r.id, .by = by_, .deadline = until.deadline}, other); }};
  std::visit(route, r.body);
}

void request_router::greet(std::uint64_t id, const client::client_hello& h) {
  if (h.version_min > client::client_version_max || h.version_max < client::client_version_min)
    return parts_.replies.refuse(id, wire::request_errc::invalid,
                                 "this node does not support the client's protocol versions");
  service& s = parts_.service;
  s.yields(h.bulk);
  if (!h.token.empty()) token_ = h.token.substr(0, 2 * jwt_keys::token_bytes_max); // still too long to be valid
  if (!token_.empty()) s.meet(s.caller_with(token_));
  const wire::local_identity& self = s.node().self();
  parts_.replies.send(id, client::hello_reply{.version = std::min(h.version_max, client::client_version_max),
                                              .software = self.software,
                                              .node_name = self.name,
                                              .cluster_name = self.cluster_name,
                                              .cluster = self.cluster,
                                              .boot = self.boot});
}

} // namespace quorumd::api
