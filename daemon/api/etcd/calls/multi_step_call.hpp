#pragma once

#include "coro/task.hpp"
#include "daemon/api/etcd/calls/call_request.hpp"
#include "daemon/api/etcd/calls/call_steps.hpp"
#include "daemon/api/etcd/calls/long_call.hpp"

#include <cstddef>
#include <memory>
#include <string>

namespace quorumd::api::etcd {

/// Runs a call that takes several steps as a coroutine of its connection, and ends it at its deadline. Derived classes
/// have the steps. The coroutine may outlive the call's entry in the call_table.
class multi_step_call : public long_call {
 public:
  /// The memory that a call takes while it runs. A lock's name is in its key and in its requests.
  [[nodiscard]] static constexpr std::size_t bytes_of(std::size_t message_bytes) {
    constexpr std::size_t state_bytes = 568; // about the size of the largest derived class
    return 4 * message_bytes + state_bytes;
  }
  /// Takes a slot of the service for the call, and starts its coroutine.
  static void start(const call_request& r, std::shared_ptr<multi_step_call> self);

  [[nodiscard]] bool intercept(const staged& s) final;
  void fail(const grpc_status& s) final { steps_.fail(s); }
  void cancel() final { steps_.cancel(); }
  void sent(std::size_t bytes) final { steps_.sent(bytes); }
  void tick(coro::time_point now) override;

 protected:
  explicit multi_step_call(const call_request& r);

  /// Returns when the call is finished or over.
  [[nodiscard]] virtual coro::task<void> serve(std::string message) = 0;
  /// The current step was refused.
  virtual void refused(const grpc_status& s) { steps_.fail(s); }
  /// Takes a response of a watch that the call has started.
  virtual void take_watch_response(const staged&) {}

  [[nodiscard]] call_steps& steps() { return steps_; }
  /// False: the message is invalid, and the call has failed.
  [[nodiscard]] bool parse(const std::string& message, google::protobuf::MessageLite& into);

 private:
  [[nodiscard]] static coro::task<void> run(std::shared_ptr<multi_step_call> self, std::string message,
                                            std::shared_ptr<admission_control::ticket> ticket);

  call_steps steps_;
  const coro::time_point deadline_;
};

} // namespace quorumd::api::etcd
