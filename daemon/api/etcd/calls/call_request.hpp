#pragma once

#include "daemon/api/etcd/calls/call.hpp"
#include "daemon/api/etcd/calls/call_output.hpp"
#include "daemon/api/etcd/encoding/event_encoder.hpp"
#include "daemon/api/session/service.hpp"

#include <google/protobuf/arena.h>

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace quorumd::api::etcd {

/// The parts of a connection that its calls use.
struct call_context {
  api::service& service;
  call_output& output;
  event_encoder& events;          ///< only for the group's loop
  google::protobuf::Arena& arena; ///< for the messages of one read
};

/// One message of a call, for the function that carries it out. That function must pass the request on, finish the
/// call, or continue it as a long call. The message is valid only until the function returns. Belongs to the
/// connection's loop.
class call_request {
 public:
  call_request(const call_context& context, call& c, std::string_view message)
      : context_(context)
      , call_(c)
      , message_(message) {}

  [[nodiscard]] const call_context& context() const { return context_; }
  [[nodiscard]] service& the_service() const { return context_.service; }
  [[nodiscard]] std::int32_t id() const { return call_.id; }
  [[nodiscard]] const call_head& head() const { return call_.head; }
  [[nodiscard]] std::string_view message() const { return message_; }
  // The first arguments of the service's requests.
  [[nodiscard]] std::uint64_t number() const { return static_cast<std::uint64_t>(call_.id); }
  [[nodiscard]] std::uint32_t slot() const { return slot_of(call_.head.what); }
  [[nodiscard]] service::time_limits until() const { return context_.service.limits(call_.head.timeout); }

  /// Calls `use` with the parsed message, which lives until the end of the read. An invalid message ends the call.
  template <class Message, class Use>
  void parse(Use use) const {
    auto* const m = google::protobuf::Arena::CreateMessage<Message>(&context_.arena);
    if (m->ParseFromArray(message_.data(), static_cast<int>(message_.size()))) return use(*m);
    refuse_message();
  }
  /// The reply to the command answers the call.
  void write(const kv::command& c) const { context_.service.write(number(), slot(), until(), call_.head.by, c); }
  void finish(const grpc_status& s) const { context_.output.finish(call_.id, s); }
  void refuse_message() const { finish(invalid_message()); }
  /// The same, but if the answer is too large, the message is served again, in pages.
  void try_write(const kv::command& c) const {
    call_.stage = call_stage::trial;
    write(c);
  }
  void continue_as(std::shared_ptr<long_call> handler) const { call_.handler = std::move(handler); }

 private:
  const call_context& context_;
  call& call_;
  std::string_view message_;
};

} // namespace quorumd::api::etcd
