#pragma once

#include "coro/loop.hpp"
#include "daemon/client/client.hpp"

#include <chrono>
#include <utility>
#include <variant>

namespace quorumd::client {

/// A client, and everything that work of several calls needs beside it. Belongs to the client's loop.
struct context {
  coro::loop& loop;
  coro::network& network;
  coro::entropy& entropy;
  quorumd::client::client& client;
  const client_options& options;
  std::chrono::milliseconds timeout; ///< time limit of one request

  [[nodiscard]] coro::time_point deadline() const { return loop.now() + timeout; }
  /// Sends a request with that deadline.
  [[nodiscard]] coro::task<call_result> call(client_body body, client::repeat r = client::repeat::certain) const {
    return client.call(std::move(body), deadline(), r);
  }
};

/// The body of an answer, or null if the call failed or the server sent one of another kind.
template <class Body>
[[nodiscard]] const Body* body_of(const call_result& r) {
  return r.has_value() ? std::get_if<Body>(&r->reply.body) : nullptr;
}

/// The same for the reply to a command.
template <class Reply>
[[nodiscard]] const Reply* reply_of(const call_result& r) {
  const auto* const done = body_of<kv::reply>(r);
  return done != nullptr ? std::get_if<Reply>(&done->body) : nullptr;
}

/// The error for an answer of the wrong kind.
[[nodiscard]] inline call_error unexpected_answer(const client& c) {
  return {request_errc::internal, c.endpoint(), "the server sent an answer of the wrong kind"};
}

/// Why body_of() or reply_of() returned null.
[[nodiscard]] inline call_error failure_of(const context& c, const call_result& r) {
  return r.has_error() ? r.error() : unexpected_answer(c.client);
}

} // namespace quorumd::client
