#pragma once

#include "coro/net.hpp"
#include "coro/task.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <string>

namespace quorumd::api {

/// Answers the native protocol for a node that waits to join. A request for the status gets this one row, whose first
/// assessed condition is the refusal of all other requests. To give it a time limit, close the stream.
[[nodiscard]] coro::task<void> answer_early_status(coro::stream* s, client::status_row row, std::string cluster_name);

} // namespace quorumd::api
