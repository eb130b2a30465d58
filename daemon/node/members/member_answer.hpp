#pragma once

#include "daemon/client/protocol.hpp"
#include "wire/request_error.hpp"

#include <functional>
#include <string>

namespace quorumd::node {

/// The answer to a request about the members.
struct member_answer {
  wire::request_errc error = wire::request_errc::none;
  std::string text; ///< why, and what to do
  client::members_reply reply;
};
using member_receiver = std::function<void(const member_answer&)>;

} // namespace quorumd::node
