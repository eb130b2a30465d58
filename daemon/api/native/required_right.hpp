#pragma once

#include "daemon/kv/decision.hpp"
#include "daemon/protocol/protocol.hpp"

#include <type_traits>

namespace quorumd::api {

// The right that each request of quorumd's own protocol needs. Commands and reads of keys are decided by their
// contents. A new request does not compile without a decision.

[[nodiscard]] constexpr kv::action required_right(const client::client_hello&) {
  return kv::action::log_in;
}
[[nodiscard]] constexpr kv::action required_right(const client::password_request&) {
  return kv::action::log_in;
}
[[nodiscard]] constexpr kv::action required_right(const client::health_request&) {
  return kv::action::see_health;
}
[[nodiscard]] constexpr kv::action required_right(const client::metrics_request&) {
  return kv::action::see_health;
}
[[nodiscard]] constexpr kv::action required_right(const client::status_request&) {
  return kv::action::see_cluster;
}
[[nodiscard]] constexpr kv::action required_right(const client::members_request&) {
  return kv::action::see_cluster;
}
[[nodiscard]] constexpr kv::action required_right(const client::member_change&) {
  return kv::action::change_cluster;
}
[[nodiscard]] constexpr kv::action required_right(const client::leader_transfer&) {
  return kv::action::change_cluster;
}
[[nodiscard]] constexpr kv::action required_right(const client::join_request&) {
  return kv::action::join_cluster;
}
[[nodiscard]] constexpr kv::action required_right(const client::snapshot_request&) {
  return kv::action::copy_state;
}
[[nodiscard]] constexpr kv::action required_right(const client::log_request&) {
  return kv::action::copy_state;
}
/// Only the admin socket takes one.
[[nodiscard]] constexpr kv::action required_right(const client::profile_request&) {
  return kv::action::maintain;
}
/// The answer names other clients and their ranges.
[[nodiscard]] constexpr kv::action required_right(const client::watchers_request&) {
  return kv::action::inspect;
}
/// The caller must also be a site: see link::reporting_site().
[[nodiscard]] constexpr kv::action required_right(const client::site_report&) {
  return kv::action::see_cluster;
}
/// The answer names all sites, and addresses.
[[nodiscard]] constexpr kv::action required_right(const client::links_request&) {
  return kv::action::inspect;
}
[[nodiscard]] constexpr kv::action required_right(const client::clients_request& r) {
  return r.action == client::clients_action::close ? kv::action::maintain : kv::action::inspect;
}
/// Only the admin socket takes one.
[[nodiscard]] constexpr kv::action required_right(const client::member_question& q) {
  const auto* const clients = std::get_if<client::clients_request>(&q.what);
  return clients != nullptr ? required_right(*clients) : kv::action::inspect;
}
[[nodiscard]] constexpr kv::action required_right(const client::invitation_request&) {
  return kv::action::change_cluster;
}
/// Only the admin socket takes an approval.
[[nodiscard]] inline kv::action required_right(const client::charter_request& r) {
  return r.approves.empty() ? kv::action::see_cluster : kv::action::change_cluster;
}
/// A change over the admin socket also needs the level `all`.
[[nodiscard]] inline kv::action required_right(const client::keyspace_request& r) {
  using enum client::keyspace_action;
  const bool reads = r.action == list || r.action == show || r.action == largest || r.action == busiest;
  return reads ? kv::action::inspect : kv::action::change_cluster;
}
/// The watch itself is a read of its keys.
[[nodiscard]] constexpr kv::action required_right(const client::watch_request&) {
  return kv::action::open_stream;
}

namespace detail {

/// Whether somebody decides about every alternative.
template <class Body>
struct all_decided;
template <class... Bodies>
struct all_decided<std::variant<Bodies...>> {
  template <class Body>
  static constexpr bool decided() {
    if constexpr (std::is_same_v<Body, kv::command> || std::is_same_v<Body, client::range_read>)
      return true;
    else
      return requires(const Body& b) { required_right(b); };
  }
  static constexpr bool value = (decided<Bodies>() && ...);
};
static_assert(all_decided<decltype(client::client_request::body)>::value,
              "every request of the client protocol has a decision");

} // namespace detail

} // namespace quorumd::api
