#pragma once

#include "daemon/api/session/reply_backpressure.hpp"
#include "daemon/api/session/request_log.hpp"
#include "daemon/api/session/session_context.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "wire/byte_buffer.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string_view>

namespace quorumd::api {

/// Encodes answers in a protocol, on the group's loop. Each call appends one reply. The views are valid during the
/// call. `id` and `slot` of a reply_to are those that the protocol gave to the request.
class reply_encoder {
 public:
  virtual void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) = 0;
  virtual void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) = 0;
  /// `leader` is the client address of the leader, if another node leads and its address is known.
  virtual void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text,
                      std::string_view leader) = 0;

 protected:
  ~reply_encoder() = default;
};

/// Describes the replies that cross to the connection's loop together. It owns their part of the budget, which the
/// connection takes over with the bytes. A reply that keeps other memory alive, such as a value on its way from the
/// disk, can carry that memory's reservation here too.
struct reply_batch {
  reservation memory;
  // These return to admission_control.
  std::size_t requests = 0;
  std::size_t request_bytes = 0;
  std::size_t renewals = 0; ///< those of `requests` that held a slot for renewals, and no bytes
  std::size_t long_calls = 0;

  std::size_t dropped = 0;    ///< answers that wire::reply_dropped replaced
  coro::time_point made_at{}; ///< when the oldest reply was made
  trace_list traces{};
};

/// The only part of a `service` that the group's loop uses. It encodes the answers of a turn, and passes them to the
/// connection's loop as one batch. The buffers are swapped, so in steady state nothing is copied or allocated.
class reply_outbox final : public node::reply_sink {
 public:
  /// The slot of long calls. Protocols never give it to a request.
  static constexpr std::uint32_t long_call_slot = UINT32_MAX;

  explicit reply_outbox(const session_context& s)
      : session_(s) {}

  // --- on either loop ---
  [[nodiscard]] const session_context& session() const { return session_; }
  [[nodiscard]] reply_backpressure& backpressure() { return backpressure_; }
  /// The client has left: no more answers are encoded.
  void client_gone() { gone_ = true; }

  // --- on the connection's loop ---
  void encode_with(reply_encoder& e) { encoder_ = &e; }
  /// Appends the replies that arrived. Only connection_events::replies_arrived() may call it. So a connection that has
  /// taken all its replies may be destroyed at once: no flush() uses it afterwards.
  [[nodiscard]] reply_batch take(wire::byte_buffer& out);

  // --- on the group's loop ---
  /// Answers a service::call(). `encode` appends the answer, unless the client has left.
  template <class Encode>
  void reply(node::keyspace& space, const node::reply_to& to, Encode encode) {
    const std::size_t before = staged_.size();
    if (!gone_) encode(staged_);
    answer_made(to, before, false);
    space.flush_later(*this);
  }
  /// Sends the client a message that answers no request.
  template <class Encode>
  void push(node::keyspace& space, Encode encode) {
    if (!gone_) encode(staged_);
    space.flush_later(*this);
  }
  /// Whether a call may get so many bytes of events. It has `unsent` bytes, and its client takes `window` at once.
  [[nodiscard]] bool admits_events(std::size_t bytes, std::size_t unsent, std::size_t window) const {
    return backpressure_.admits_events(staged_.size(), bytes, unsent, window);
  }
  /// Ends a request or a long call without a reply.
  void release(node::keyspace& space, const node::reply_to& to) {
    reply(space, to, [](wire::byte_buffer&) {});
  }
  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void failed(const node::reply_to& to, node::request_errc why, std::string_view detail) override;
  void flush() override;
  [[nodiscard]] bool has_room(const node::reply_to& to) const override;
  [[nodiscard]] bool has_spare_room(const node::reply_to& to, std::size_t bytes) const override;
  [[nodiscard]] bool can_reserve(std::size_t bytes) const override { return backpressure_.admits_estimate(bytes); }
  void reserve(const node::reply_to& to) override { backpressure_.add_estimate(to.reserved); }
  void unreserve(const node::reply_to& to) override { backpressure_.remove_estimate(to.reserved); }
  [[nodiscard]] bool gone(const node::reply_to&) const override { return gone_; }

 private:
  template <class Reply>
  void encode_or_drop(const node::reply_to& to, const Reply& r);
  void answer_made(const node::reply_to& to, std::size_t staged_before, bool failed);

  // Either loop.
  const session_context& session_;
  reply_backpressure backpressure_{session_.budget};
  std::atomic<bool> gone_{false};

  // The group's loop.
  reply_encoder* encoder_ = nullptr;
  wire::byte_buffer staged_{idle_buffer_bytes};
  reply_batch staged_batch_;
  request_log log_{session_};

  // Between the loops.
  std::mutex mutex_; ///< held for an append or a swap
  wire::byte_buffer flushed_{idle_buffer_bytes};
  reply_batch flushed_batch_{.memory = session_.budget.reply_bytes.reserve()};
  bool notified_ = false;
};

} // namespace quorumd::api
