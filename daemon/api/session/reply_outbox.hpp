#pragma once

#include "daemon/api/session/reply_account.hpp"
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

/// Describes a batch of replies, with the places and the memory that it returns.
struct answered {
  std::size_t requests = 0;
  std::size_t request_bytes = 0; ///< memory that the requests took
  std::size_t lasting = 0;       ///< places of calls that last
  std::size_t dropped = 0;       ///< answers that wire::reply_dropped replaced
  std::size_t bytes = 0;         ///< the size of the replies
  coro::time_point made_at{};    ///< when the oldest one was made
  trace_list traces{};
};

/// The only part of a `service` that the group's loop uses. It encodes the answers of a turn, and passes them to the
/// connection's loop as one batch. The buffers are swapped, so in steady state nothing is copied or allocated.
class reply_outbox final : public node::reply_sink {
 public:
  /// The slot of calls that last. Protocols never give it to a request.
  static constexpr std::uint32_t lasting_slot = UINT32_MAX;

  explicit reply_outbox(const session_context& s)
      : session_(s) {}

  // --- on either loop ---
  [[nodiscard]] const session_context& session() const { return session_; }
  [[nodiscard]] reply_account& account() { return replies_; }
  /// The client has left: no more answers are encoded.
  void client_gone() { gone_ = true; }

  // --- on the connection's loop ---
  void encode_with(reply_encoder& e) { encoder_ = &e; }
  /// Appends the replies that arrived. Only connection_events::replies_came() may call it. So a connection that has
  /// taken all its replies may be destroyed at once: no flush() uses it afterwards.
  [[nodiscard]] answered take(wire::byte_buffer& out);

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
  void say(node::keyspace& space, Encode encode) {
    if (!gone_) encode(staged_);
    space.flush_later(*this);
  }
  /// Whether a call may get so many bytes of events. It has `unsent` bytes, and its client takes `window` at once.
  [[nodiscard]] bool has_room_for_events(std::size_t bytes, std::size_t unsent, std::size_t window) const {
    return replies_.has_room_for_events(staged_.size(), bytes, unsent, window);
  }
  /// Returns a held place.
  void release(node::keyspace& space, const node::reply_to& place) {
    reply(space, place, [](wire::byte_buffer&) {});
  }
  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void failed(const node::reply_to& to, node::request_errc why, std::string_view detail) override;
  void flush() override;
  [[nodiscard]] bool has_room(const node::reply_to& to) const override;
  [[nodiscard]] bool has_spare_room(const node::reply_to& to, std::size_t bytes) const override;
  [[nodiscard]] bool can_reserve(std::size_t bytes) const override { return replies_.can_reserve(bytes); }
  void reserve(const node::reply_to& to) override { replies_.reserve(to.reserved); }
  void unreserve(const node::reply_to& to) override { replies_.unreserve(to.reserved); }
  [[nodiscard]] bool gone(const node::reply_to&) const override { return gone_; }

 private:
  template <class Reply>
  void encode_or_drop(const node::reply_to& to, const Reply& r);
  void answer_made(const node::reply_to& to, std::size_t staged_before, bool failed);

  // Either loop.
  const session_context& session_;
  reply_account replies_{session_.memory.replies, session_.options.queue_bytes_max / 2};
  std::atomic<bool> gone_{false};

  // The group's loop.
  reply_encoder* encoder_ = nullptr;
  wire::byte_buffer staged_{idle_buffer_bytes};
  answered staged_answers_;
  request_log log_{session_};

  // Between the loops.
  std::mutex mutex_; ///< held for an append or a swap
  wire::byte_buffer flushed_{idle_buffer_bytes};
  answered flushed_answers_;
  bool notified_ = false;
};

} // namespace quorumd::api
