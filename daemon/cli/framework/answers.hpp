#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/command_context.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <variant>
#include <vector>

namespace quorumd::cli {

/// The body of an answer, or null if the server sent one of another kind.
template <class Body>
[[nodiscard]] const Body* body_of(const client::call_result& r) {
  return std::get_if<Body>(&r->reply.body);
}

/// The error for an answer of the wrong kind.
[[nodiscard]] client::call_error unexpected_answer(const command_context& s);
/// Asks for the status of every member.
[[nodiscard]] coro::task<boost::system::result<std::vector<client::status_row>, client::call_error>>
ask_members(command_context* s);

} // namespace quorumd::cli
