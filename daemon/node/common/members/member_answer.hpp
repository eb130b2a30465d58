#pragma once

#include "daemon/protocol/keyspaces.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/request_error.hpp"

#include <functional>
#include <string>
#include <variant>

namespace quorumd::node {

/// The answer to an operator's request. Its views are valid until the receiver returns.
template <class Reply>
struct admin_answer {
  using receiver = std::function<void(const admin_answer&)>;

  wire::request_errc error = wire::request_errc::none;
  std::string text{}; ///< why, and what to do
  Reply reply{};
  client::error_detail detail = client::error_detail::none;

  /// For a log, or a message that has no field for the detail.
  [[nodiscard]] std::string text_with_advice() const { return text + std::string(client::advice_for(detail)); }
};

using member_answer = admin_answer<client::members_reply>;
using member_receiver = member_answer::receiver;
using charter_answer = admin_answer<client::charter_reply>;
using charter_receiver = charter_answer::receiver;
using receipt_answer = admin_answer<client::receipt_reply>;
using receipt_receiver = receipt_answer::receiver;
using keyspaces_answer = admin_answer<client::keyspaces_reply>;
using keyspaces_receiver = keyspaces_answer::receiver;
using snapshot_answer = admin_answer<client::snapshot_reply>;
using snapshot_receiver = snapshot_answer::receiver;
using log_answer = admin_answer<client::log_reply>;
using log_receiver = log_answer::receiver;

/// Another member's answer to a request that was passed on. Its views are valid until the receiver returns.
using relayed_reply = std::variant<client::client_error, client::members_reply, client::metrics_reply,
                                   client::watchers_reply, client::links_reply, client::clients_reply>;
using relayed_receiver = std::function<void(const relayed_reply&)>;

} // namespace quorumd::node
