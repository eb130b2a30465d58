#pragma once

#include "daemon/api/auth/invitations.hpp"
#include "daemon/api/budget/memory_queue.hpp"
#include "daemon/api/native/admin_requests.hpp"
#include "daemon/api/native/diagnostic_requests.hpp"
#include "daemon/api/native/direct_replies.hpp"
#include "daemon/api/native/watch_requests.hpp"
#include "daemon/api/session/connection.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/frame.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>

namespace quorumd::api {

/// A connection of quorumd's own protocol (daemon/protocol/protocol.hpp). It cuts the bytes into requests, bounds their
/// memory, and passes each to the class that carries it out.
class native_session final : public connection, private reply_encoder, private protocol_events, private direct_replies {
 public:
  struct helpers {
    reporter* reports = nullptr;  ///< null: the node serves no metrics
    profiler* profiles = nullptr; ///< for operators
    invitations& invited;
    const client_survey& survey;
  };
  /// `begun` has the bytes that were read before.
  native_session(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                 observer& watcher, const helpers& h, std::span<const std::byte> begun);

  /// Answers with one error and closes the connection, which was refused.
  [[nodiscard]] static coro::task<void> turn_away(std::unique_ptr<coro::stream> s, wire::request_errc code,
                                                  std::string text);

 private:
  // reply_encoder, on the group's loop
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text,
              std::string_view leader) override;

  // protocol_events
  void refuse(std::uint64_t id, node::request_errc why, std::string_view text) override { send_error(id, why, text); }
  void refuse(std::uint64_t id, const kv::error& why) override { send(id, kv::result<kv::reply>(why)); }
  void reply_capacity_freed() override { watches_.resume(); }

  // direct_replies
  [[nodiscard]] wire::byte_buffer& output() override { return out(); }
  void flush() override { output_changed(); }

  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  reply_batch take_replies() override { return the_service().take(out()); }
  void reading_ended() override;
  void encode_farewell(wire::byte_buffer& last) override;
  [[nodiscard]] std::optional<overdue> close_reason(coro::time_point now) override;

  [[nodiscard]] coro::duration frame_timeout();
  [[nodiscard]] bool reserve_large_frame();
  [[nodiscard]] coro::task<void> wait_for_memory();
  [[nodiscard]] bool take_frames();
  [[nodiscard]] bool admits(const client::client_request& r);
  [[nodiscard]] bool refuse_too_large(const std::string& why);
  void take(std::span<const std::byte> frame);
  void dispatch(client::client_request& r);
  void greet(std::uint64_t id, const client::client_hello& h);
  void bad(const std::string& why);

  admin_requests admin_;
  diagnostic_requests diagnostics_;
  watch_requests watches_;
  const coro::clock& clock_ = the_service().loop().timers().the_clock();
  std::string token_;                                      ///< from the last hello that had one
  node::credentials_ref by_ = the_service().options().own; ///< the caller
  wire::frame_reader reader_;
  memory_queue::position turn_{the_service().shared().large_requests};
  reservation large_frame_{the_service().budget().buffered_bytes}; ///< for the frame that is being read
  coro::time_point listens_since_; ///< since when the session waits for the rest of a large frame
  bool refused_ = false;           ///< the client asked for something that it may not have
  bool more_frames_ = false;       ///< read frames wait for capacity
};

} // namespace quorumd::api
