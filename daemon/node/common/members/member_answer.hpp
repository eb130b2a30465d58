#pragma once

#include "daemon/protocol/keyspaces.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/request_error.hpp"

#include <functional>
#include <string>
#include <variant>

namespace quorumd::node {

/// The answer to a request about the members.
struct member_answer {
  wire::request_errc error = wire::request_errc::none;
  std::string text; ///< why, and what to do
  client::members_reply reply;
};
using member_receiver = std::function<void(const member_answer&)>;

struct charter_answer {
  wire::request_errc error = wire::request_errc::none;
  std::string text{}; ///< why, and what to do
  client::charter_reply reply{};
};
using charter_receiver = std::function<void(const charter_answer&)>;

struct keyspaces_answer {
  wire::request_errc error = wire::request_errc::none;
  std::string text{}; ///< why, and what to do
  client::keyspaces_reply reply{};
};
using keyspaces_receiver = std::function<void(const keyspaces_answer&)>;

/// The answer to a client that copies a snapshot. The views are valid until the receiver returns.
struct snapshot_answer {
  wire::request_errc error = wire::request_errc::none;
  std::string text; ///< why, and what to do
  client::snapshot_reply reply;
};
using snapshot_receiver = std::function<void(const snapshot_answer&)>;

/// Another member's answer to a request that was passed on. Its views are valid until the receiver returns.
using relayed_reply = std::variant<client::client_error, client::members_reply, client::metrics_reply,
                                   client::watchers_reply, client::links_reply>;
using relayed_receiver = std::function<void(const relayed_reply&)>;

} // namespace quorumd::node
