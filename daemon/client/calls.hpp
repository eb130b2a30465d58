#pragma once

#include "consensus/types/chunk.hpp"
#include "coro/clock.hpp"
#include "daemon/client/waiter.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace quorumd::client {

/// How the wait for a call ended.
enum class call_end : std::uint8_t {
  none,        ///< the call is still under way
  connected,   ///< a connection is available
  unreachable, ///< no endpoint could be reached
  replied,     ///< `reply` holds the answer
  unsent,      ///< the connection was lost before the whole request was written
  lost,        ///< the connection was lost after the request was written; it may have arrived
  expired,     ///< the deadline passed
  stopped,     ///< the client was stopped
};

/// A request that waits for a connection or for its reply. Pooled.
struct client_call {
  std::uint64_t id = 0; ///< on the wire; 0 when free
  std::uint32_t slot = 0;
  bool encoded = false; ///< its frame was added to the stream
  bool direct = false;  ///< completed through take_completions(), without a coroutine of its own
  bool command = false;
  bool once = false; ///< must not be sent again once it may have arrived
  bool sent = false; ///< if expired: its whole frame had been written
  call_end end = call_end::none;
  request_errc code = request_errc::none; ///< direct: the outcome
  std::uint64_t tag = 0;                  ///< direct: the caller's
  std::uint64_t frame_end = 0;            ///< the stream's length after the frame
  std::size_t frame_bytes = 0;
  coro::time_point deadline;
  coro::duration time_limit{};                         ///< from when its frame was encoded
  coro::time_point sent_at;                            ///< when its frame was encoded
  coro::time_point leave_at = coro::time_point::max(); ///< when to leave a server that does not answer
  client_waiter done;
  std::optional<client_reply> reply; ///< contains views of `bytes`
  chunk_ref bytes;
};

/// The calls of one client: pooled records. Each use of a record gets a new id, so a late reply cannot reach a later
/// call. Grows to the largest number of concurrent calls and allocates nothing after that.
class client_calls {
 public:
  client_calls() = default;
  client_calls(const client_calls&) = delete;
  client_calls& operator=(const client_calls&) = delete;

  /// A free record, with a new id.
  [[nodiscard]] client_call& open(coro::time_point deadline);
  /// The open record of that id, or nullptr.
  [[nodiscard]] client_call* find(std::uint64_t id);
  /// Returns the record to the pool and releases what it held.
  void close(client_call& c);
  /// Gives an open record a new id, so that the request can be sent again.
  void renew(client_call& c);

  [[nodiscard]] std::size_t open_count() const { return slots_.size() - free_.size(); }

  template <class F>
  void for_each_open(F f) {
    for (std::size_t i = 0; i < slots_.size(); ++i)
      if (slots_[i]->id != 0) f(*slots_[i]);
  }

 private:
  // The low bits of an id are the slot, the others count uses. So a slot never has the same id twice.
  static constexpr unsigned slot_bits = 24;

  std::vector<std::unique_ptr<client_call>> slots_;
  std::vector<std::uint32_t> free_;
  std::uint64_t uses_ = 0;
};

} // namespace quorumd::client
