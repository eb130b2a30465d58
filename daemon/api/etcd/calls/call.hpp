#pragma once

#include "daemon/api/etcd/calls/json_call.hpp"
#include "daemon/api/etcd/calls/long_call.hpp"
#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/session/service.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace quorumd::api::etcd {

/// The largest protobuf message that a request may have.
[[nodiscard]] std::size_t message_bytes_max(const session_options& o);

/// The head of a call, which comes before its messages.
struct call_head {
  std::string path; ///< only if the path names no known call
  method what = method::none;
  std::chrono::milliseconds timeout{0}; ///< 0: the client gave none
  std::string encoding;                 ///< the compression of the messages, if any
  node::credentials_ref by{};           ///< the caller
  enum class shown : std::uint8_t { nothing, token, first_token };
  shown by_header = shown::nothing; ///< the header that `by` is from
  bool needs_leader = false;   ///< the call is refused without a leader. One that lasts ends if there is none for long
  bool is_misdirected = false; ///< its host names another keyspace
  // For the carrier.
  std::size_t header_bytes = 0;
  bool is_grpc = false;

  /// A header with a token, of which the first counts. One that is `first` goes before the others. Returns whether
  /// this one counts.
  bool show_token(service& s, std::string_view text, bool first);
};

enum class call_stage : std::uint8_t {
  opened,  ///< nothing of it was passed on yet
  running, ///< passed on, or answered
  trial,   ///< passed on. Its message stays in the body, in case the answer is too large and must come in pages
  ended,   ///< refused or failed; further bytes are ignored
};

/// A call that is not closed yet. Each group of fields names the class that maintains it.
struct call {
  call_head head;
  call_stage stage = call_stage::opened;
  std::shared_ptr<long_call> handler; ///< only for a long call that has started

  // open_calls
  message_sink* sink = nullptr;
  std::unique_ptr<json_call> json; ///< null: the call is in gRPC. Otherwise it is the sink

  // call_table
  std::int32_t id = 0;
  coro::time_point began;
  std::string body; ///< messages that were not taken yet
  reservation body_memory;
  reservation memory; ///< for the call itself, if it may last or its connection has very many
  bool may_last = false;

  // call_intake
  coro::time_point since; ///< when the call began, or when the last bytes of a call with many messages came
  bool whole = false;     ///< the request is complete
  bool queued = false;    ///< the call waits for its turn

  // call_output
  bool counted = false; ///< counted as started, and not yet as ended

  [[nodiscard]] bool ended() const { return stage == call_stage::ended; }
  /// Whether it is a call that may last, and has not failed.
  [[nodiscard]] bool lasts() const { return may_last && !ended(); }
  [[nodiscard]] bool holds_slot() const { return handler && handler->holds_slot(); }
  /// Whether it is a stream that the client has ended, and all its messages have their answers.
  [[nodiscard]] bool is_drained() const { return whole && body.empty() && handler && handler->has_answered_all(); }
};

} // namespace quorumd::api::etcd
