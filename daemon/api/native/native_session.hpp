#pragma once

#include "daemon/api/auth/invitations.hpp"
#include "daemon/api/connection.hpp"
#include "daemon/api/native/watch_waits.hpp"
#include "daemon/api/profiler.hpp"
#include "daemon/api/reporter.hpp"
#include "daemon/client/protocol.hpp"
#include "wire/frame.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>

namespace quorumd::api {

/// A connection of quorumd's own protocol (daemon/client/protocol.hpp).
class native_session final : public connection {
 public:
  struct helpers {
    reporter* reports = nullptr;  ///< null: the node serves no metrics
    profiler* profiles = nullptr; ///< for operators
    invitations& invited;
  };
  /// `begun` has the bytes that were read before.
  native_session(const service::parts& p, std::unique_ptr<coro::stream> s, const session_options& o, observer& watcher,
                 const helpers& h, std::span<const std::byte> begun);
  ~native_session() override;

  /// Answers with one error and closes the connection, which was refused.
  [[nodiscard]] static coro::task<void> turn_away(std::unique_ptr<coro::stream> s, wire::request_errc code,
                                                  std::string text);

 private:
  /// The kind of a request, in the slot of its reply_to.
  enum class asked : std::uint32_t { plain, health };

  // service::protocol
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text,
              std::string_view leader) override;
  void refuse(std::uint64_t id, node::request_errc why, std::string_view text) override;
  void refuse(std::uint64_t id, const kv::error& why) override;
  void reply_room_came() override;

  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  std::size_t take_from(service& s) override { return s.take(out()); }
  void reading_ended() override;
  [[nodiscard]] std::string complaint(coro::time_point now) override;

  [[nodiscard]] coro::duration frame_patience();
  [[nodiscard]] bool make_room_for_frame();
  [[nodiscard]] bool take_frames();
  [[nodiscard]] bool has_place(const client::client_request& r);
  [[nodiscard]] bool refuse_too_large(const std::string& why);
  void take(std::span<const std::byte> frame);
  void take(const client::client_request& r);
  void take_status(std::uint64_t id, bool all);
  void take_metrics(std::uint64_t id);
  bool take_members(const client::client_request& r, service::time_limits until);
  void take_invitation(std::uint64_t id, const client::invitation_request& r);
  void take_profile(std::uint64_t id, const client::profile_request& p);
  void take_watch(std::uint64_t id, const client::watch_request& w);
  void take_watchers(std::uint64_t id, std::string key);
  void end_watches();
  void take_snapshot(std::uint64_t id, const client::snapshot_request& r);
  template <class Body>
  void reply_at_once(std::uint64_t id, const Body& body) {
    const std::size_t before = out().size();
    client::encode_reply(out(), id, body);
    the_service().holds(out().size() - before);
  }
  void bad(const std::string& why);

  const helpers helpers_;
  std::string token_;        ///< from the last hello that had one
  node::credentials_ref by_; ///< the caller
  const std::shared_ptr<watch_waits> waits_;
  wire::frame_reader reader_;
  std::size_t frame_bytes_ = 0;    ///< size of the large frame that is being read
  coro::time_point listens_since_; ///< since when the session waits for the rest of a large frame
  bool refused_ = false;           ///< the client asked for something that it may not have
  bool more_frames_ = false;       ///< read frames wait for room
};

} // namespace quorumd::api
