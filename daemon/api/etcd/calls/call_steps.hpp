#pragma once

#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/api/etcd/calls/call_output.hpp"
#include "daemon/api/etcd/calls/call_request.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/session/service.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace google::protobuf {
class MessageLite;
}

namespace quorumd::api::etcd {

/// Lets the coroutine of a multi-step call send one request at a time, wait, and answer its client. Each wait returns
/// false if the call is over, and the coroutine must then return. Belongs to the connection's loop.
class call_steps {
 public:
  explicit call_steps(const call_request& r);

  [[nodiscard]] service& the_service() const { return service_; }
  [[nodiscard]] std::int32_t id() const { return id_; }
  [[nodiscard]] const node::credentials_ref& caller() const { return caller_; }

  // Each of these begins a step.
  void write(const kv::command& c, method answered_as = method::step);
  void read(const kv::range_request& r);
  /// See service::limits() for `timeout`.
  void check_health(std::chrono::milliseconds timeout = {});
  /// Begins a step whose request the caller passes on itself, with the call's id.
  void expect_answer() { answer_.reset(); }

  [[nodiscard]] coro::task<bool> answered();
  /// The same, and parses the answer.
  [[nodiscard]] coro::task<bool> answered(google::protobuf::MessageLite& into);
  /// The answer of the last step, with its prefix. The caller may move it.
  [[nodiscard]] std::string& answer() { return *answer_; }
  /// Waits until at most so many bytes of this call's messages are unsent.
  [[nodiscard]] coro::task<bool> drained(std::size_t unsent_max = 0);
  /// Waits at least so long, until the next wake().
  [[nodiscard]] coro::task<bool> pause(coro::duration so_long);
  /// Waits for wake(), an answer, or the end of the call.
  [[nodiscard]] coro::task<void> woken() { return changed_.wait(); }

  /// Sends the client a message.
  void send(const google::protobuf::MessageLite& m);
  /// Sends the last message, and ends the call.
  void finish(const google::protobuf::MessageLite& m);
  /// Sends a piece of the call's only message. finish() follows the last one.
  void add(std::span<const std::byte> piece);
  void finish();
  /// Only the first failure counts. The client gets it with send_failure().
  void fail(const grpc_status& s);
  void send_failure();
  [[nodiscard]] bool over() const { return cancelled_ || failed_; }

  // For the code around the coroutine.
  void take_answer(std::string_view bytes);
  void sent(std::size_t bytes);
  void cancel();
  void wake() { changed_.set(); }

 private:
  [[nodiscard]] std::uint64_t number() const { return static_cast<std::uint64_t>(id_); }
  void begin_step();

  service& service_;
  call_output& output_;
  const std::int32_t id_;
  const node::credentials_ref caller_;

  coro::event changed_;
  std::optional<std::string> answer_;
  std::optional<grpc_status> failed_;
  std::size_t unsent_ = 0;
  bool cancelled_ = false;
  bool has_pieces_ = false;
};

} // namespace quorumd::api::etcd
