#pragma once

#include "coro/event.hpp"
#include "daemon/client/client.hpp"
#include "daemon/client/client_session.hpp"
#include "daemon/client/library/watch_positions.hpp"
#include "daemon/client/restore_detector.hpp"

#include <quorumd/v1/types.hpp>

#include <chrono>
#include <list>
#include <memory>
#include <variant>

namespace quorumd::library {

/// The lines of one client share it.
struct known_history {
  client::restore_detector detector;
  watch_positions positions;
};

/// A connection to the cluster whose failures are v1::error. The bytes that a request refers to must live until its
/// answer. Belongs to the library's loop. Call stop() before destroying it.
class line {
 public:
  line(coro::loop& l, coro::network& n, coro::entropy& e, const client::client_options& o,
       std::chrono::milliseconds timeout, known_history& history);

  [[nodiscard]] coro::loop& loop() const { return loop_; }
  [[nodiscard]] coro::time_point deadline() const { return loop_.now() + timeout_; }
  [[nodiscard]] std::chrono::milliseconds timeout() const { return timeout_; }
  [[nodiscard]] client::client& connection() { return client_; }
  [[nodiscard]] client::restore_detector& detector() { return history_.detector; }
  [[nodiscard]] std::uint64_t restores() const { return history_.detector.restores(); }
  [[nodiscard]] watch_positions& positions();
  /// How long a member may hold a request back, without being left as silent.
  [[nodiscard]] std::chrono::milliseconds hold_max() const { return hold_max_; }

  /// For a request that does no harm if it takes effect twice, or unnoticed.
  [[nodiscard]] coro::task<client::client_answer> ask(client::client_body body, coro::time_point until);
  [[nodiscard]] coro::task<client::client_answer> ask(client::client_body body) {
    return ask(std::move(body), deadline());
  }
  /// The command takes effect once, however often it has to be sent. Its answer may have any size.
  [[nodiscard]] coro::task<client::client_answer> write(kv::command c);
  /// See client::call_with_receipt().
  [[nodiscard]] coro::task<client::client_answer> write_with_receipt(kv::command c, std::string nonce,
                                                                     std::string* receipt);
  [[nodiscard]] coro::task<void> stop();

 private:
  [[nodiscard]] coro::task<client::call_result> send(const client::client_body* command);
  /// Returns a session that has room for a command. Callers get it in the order of their arrival.
  [[nodiscard]] coro::task<std::shared_ptr<client::client_session>> find_session(coro::time_point until);
  void wake_first();

  coro::loop& loop_;
  coro::entropy& entropy_;
  const std::chrono::milliseconds timeout_;
  const std::chrono::milliseconds hold_max_;
  known_history& history_;
  client::client client_;
  std::shared_ptr<client::client_session> session_;
  std::list<coro::event> waiting_; ///< one for each call in find_session()
};

[[nodiscard]] v1::error error_of(const client::call_error& e);

/// The alternative that the request asks for. Fails if the server sent another.
template <class Body, class... Bodies>
[[nodiscard]] const Body& expect(const std::variant<Bodies...>& answer) {
  const Body* const body = std::get_if<Body>(&answer);
  if (body == nullptr) throw v1::error(v1::errc::outcome_unknown, "the server sent an answer of the wrong kind");
  return *body;
}

} // namespace quorumd::library
