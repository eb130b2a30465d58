#pragma once

#include "coro/net.hpp"
#include "coro/task.hpp"

namespace quorumd::api {

/// Answers one HTTP request for a node that waits to join: /livez succeeds, and every other path gets status 503. Other
/// protocols get no answer, so their clients try another member. To give it a time limit, close the stream.
[[nodiscard]] coro::task<void> answer_early_probe(coro::stream* s);

} // namespace quorumd::api
