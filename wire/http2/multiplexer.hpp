#pragma once

#include "consensus/types/spare_list.hpp"
#include "coro/clock.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/http2/hpack_decoder.hpp"
#include "wire/http2/hpack_encoder.hpp"
#include "wire/http2/http2_frame.hpp"
#include "wire/http2/probe_pacer.hpp"
#include "wire/http2/request_rules.hpp"

#include <absl/container/flat_hash_map.h>
#include <boost/intrusive/list.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::http2 {

/// The server side of one HTTP/2 connection (RFC 9113) without I/O. It turns bytes into events and answers into bytes.
/// In steady state it allocates nothing for a request. It ignores priorities and never pushes.
class multiplexer {
 public:
  /// Receives events from receive(), and from send() while answers are sent. It may answer a stream during a call.
  class handler {
   public:
    virtual void stream_begun(std::int32_t id) = 0;
    /// Returns false to reset the stream.
    virtual bool header(std::int32_t id, std::string_view name, std::string_view value) = 0;
    /// All headers of the stream were delivered. Equal headers may follow on other streams, and are then reported by
    /// same_headers() only.
    virtual void remember_headers(std::int32_t id) = 0;
    /// The headers equal those of the last remember_headers().
    virtual void same_headers(std::int32_t id) = 0;
    /// The request's headers are complete and well-formed. No other stream's headers came since stream_begun().
    virtual void headers_ended(std::int32_t) {}
    virtual void data(std::int32_t id, std::span<const std::byte> bytes) = 0;
    /// The request is complete.
    virtual void request_ended(std::int32_t id) = 0;
    /// `bytes` of the answer were taken for sending.
    virtual void body_left(std::int32_t id, std::size_t bytes) = 0;
    /// The other end has changed window_of() the stream.
    virtual void window_changed(std::int32_t) {}
    /// The stream cannot be answered any more. Not called for streams that remain when the session ends.
    virtual void stream_closed(std::int32_t id) = 0;

   protected:
    ~handler() = default;
  };
  struct options {
    std::uint32_t streams_max = 1000;
    /// Bytes of a request that a client may send without asking, enough for a whole one.
    std::uint32_t stream_window = 0;
    std::uint32_t connection_window = 0; ///< the same for all streams together
  };
  using headers = std::initializer_list<header_field>; ///< at most twelve

  multiplexer(const options& o, handler& h);
  multiplexer(const multiplexer&) = delete;
  multiplexer& operator=(const multiplexer&) = delete;

  /// Handles bytes that were read at that time. Returns false if the other end does not speak HTTP/2 or broke its
  /// rules. The pending output then reports the error, and the caller must read nothing more.
  [[nodiscard]] bool receive(std::span<const std::byte> bytes, coro::time_point now);
  /// Appends output that may be sent now, up to about `bytes_max` bytes.
  void send(wire::byte_buffer& out, std::size_t bytes_max);
  [[nodiscard]] bool wants_to_send() const;
  /// Whether the connection ends because the other end broke the rules.
  [[nodiscard]] bool failed() const { return failed_; }
  /// Whether a complete frame has arrived.
  [[nodiscard]] bool spoken_to() const { return spoken_to_; }
  /// Whether the connection is over and the final frame was sent.
  [[nodiscard]] bool ended() const;

  /// Answers with headers only and ends the stream. The client need not send the rest of its request.
  void answer(std::int32_t id, headers h);
  /// Answers with headers and a body, which is sent as fast as the other end reads. add() adds to the body, and end()
  /// ends it.
  void begin_answer(std::int32_t id, std::span<const header_field> h);
  void begin_answer(std::int32_t id, headers h) { begin_answer(id, std::span(h.begin(), h.size())); }
  void add(std::int32_t id, std::span<const std::byte> bytes);
  void end(std::int32_t id, headers trailers);
  /// Whether the headers of the answer exist. The stream can then only be ended.
  [[nodiscard]] bool is_answered(std::int32_t id) const;
  [[nodiscard]] bool is_open(std::int32_t id) const { return streams_.contains(id); }
  /// Ends the stream without an answer.
  void reset(std::int32_t id, error_code why);
  /// Accepts no new streams. Existing ones are still answered.
  void go_away();
  /// Discards unsent output of all streams, or the unsent body of one.
  void drop();
  void drop(std::int32_t id);
  /// Frees memory that was not needed since the last call. Call it at intervals.
  void trim() { spare_.trim(); }
  /// Call it several times a second. Returns whether it has caused output.
  [[nodiscard]] bool tick();
  /// Bytes of bodies that were not sent yet.
  [[nodiscard]] std::size_t unsent() const { return unsent_; }
  /// Bytes that the other end accepts on the stream now, regardless of the connection's window.
  [[nodiscard]] std::size_t window_of(std::int32_t id) const;
  /// Whether a body has waited for the other end's window since the previous call, and none of it has left.
  [[nodiscard]] bool is_held_up();

 private:
  /// Stores headers until they are sent.
  class kept_headers {
   public:
    void assign(std::span<const header_field> h);
    void clear();
    [[nodiscard]] bool empty() const { return fields_ == 0; }
    template <class Use>
    void each(Use use) const {
      std::string_view rest = text_;
      for (std::size_t i = 0; i < fields_; ++i) {
        const auto [name, value] = sizes_[i];
        use(header_field{rest.substr(0, name), rest.substr(name, value)});
        rest.remove_prefix(name + value);
      }
    }

   private:
    static constexpr std::size_t fields_max = 12;

    std::string text_;
    std::array<std::pair<std::uint32_t, std::uint32_t>, fields_max> sizes_{};
    std::size_t fields_ = 0;
  };
  using list_hook = boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  struct stream : list_hook {
    std::int32_t id = 0;
    std::int64_t window = 0;         ///< bytes that the other end accepts
    std::int64_t receive_window = 0; ///< bytes that the other end may still send
    wire::byte_buffer body{kept_bytes};
    kept_headers head; ///< headers to send
    kept_headers trailers;
    bool answered = false; ///< the headers exist
    bool ended = false;    ///< the body is complete
    bool end_sent = false; ///< the last frame with the end flag was sent
    bool request_ended = false;
    bool stands = false;        ///< its body has not moved since is_held_up()
    bool ignores_input = false; ///< ignores further input
    bool cut = false;           ///< ends with a reset and the code `why`
    error_code why = error_code::no_error;
    request_rules rules;
  };
  using stream_list = boost::intrusive::list<stream, boost::intrusive::constant_time_size<false>>;
  static constexpr std::size_t kept_bytes = 1024;

  // --- input (multiplexer.cpp) ---
  /// Handles bytes after the preface. Returns how many it has taken.
  std::size_t take(std::span<const std::byte> bytes);
  std::size_t take_part(std::span<const std::byte> bytes);
  void take_frame(const frame_head& h, std::span<const std::byte> content);
  void begin_data(const frame_head& h);
  std::size_t take_data(std::span<const std::byte> bytes);
  void end_data();
  void take_headers(const frame_head& h, std::span<const std::byte> content);
  void take_continuation(const frame_head& h, std::span<const std::byte> content);
  void take_block(std::span<const std::byte> block);
  [[nodiscard]] bool read_block(std::span<const std::byte> block, stream* to);
  void remember(std::span<const std::byte> block, const stream& s);
  void take_reset(const frame_head& h, std::span<const std::byte> content);
  void take_ping(const frame_head& h, std::span<const std::byte> content);
  void take_settings(const frame_head& h, std::span<const std::byte> content);
  void take_window(const frame_head& h, std::span<const std::byte> content);
  [[nodiscard]] bool is_idle(std::int32_t id) const { return id > last_id_ || id % 2 == 0; }
  void end_request(stream& s);
  /// Ignores further input of the stream and resets it.
  void refuse(stream& s, error_code why);
  /// Ends the connection with this error.
  void fail(error_code why);
  /// Counts an action that costs the other end nothing. Returns false and ends the connection if there are too many.
  bool count_toward_flood_limit(coro::time_point now);

  [[nodiscard]] stream* find(std::int32_t id) const;
  stream& open(std::int32_t id);
  void close(stream& s);

  // --- output (multiplexer_send.cpp) ---
  void say(frame_type t, std::uint8_t flags, std::int32_t id, std::initializer_list<std::uint32_t> words);
  /// Reserves the content of a control frame.
  std::byte* say_frame(const frame_head& h);
  /// Returns whether an answer was due.
  bool answer_probe();
  void make_ready(stream& s);
  /// Sends one turn's share of the stream. Returns false if it is closed or has to wait.
  bool send_some(stream& s, wire::byte_buffer& out);
  void send_headers(wire::byte_buffer& out, std::int32_t id, const kept_headers& h, bool last);
  /// Returns false if it has to wait.
  bool send_body(stream& s, wire::byte_buffer& out);
  void finish(stream& s, wire::byte_buffer& out);

  const options options_;
  handler& handler_;

  hpack_decoder decoder_;
  hpack_encoder encoder_;
  absl::flat_hash_map<std::int32_t, std::unique_ptr<stream>> streams_;
  spare_list<std::unique_ptr<stream>> spare_; ///< closed streams for reuse
  stream_list ready_;                         ///< streams that can send
  stream_list blocked_;                       ///< streams that wait for the connection's window
  wire::byte_buffer said_;                    ///< control frames, which are sent first
  wire::byte_buffer block_out_;               ///< buffer for a header block
  probe_pacer probes_;
  std::size_t unsent_ = 0;
  bool all_stand_ = false; ///< no body has moved since is_held_up()

  coro::time_point now_{};
  std::size_t preface_ = 0;            ///< bytes of the preface that have arrived
  bool settings_came_ = false;         ///< the first frame has arrived
  wire::byte_buffer part_{kept_bytes}; ///< an incomplete frame
  struct {
    std::int32_t id = 0;
    std::size_t left = 0;    ///< remaining bytes of the current data frame; 0: none
    std::size_t padding = 0; ///< part of them that is padding
    bool padding_is_known = true;
    bool ends = false;
  } data_;
  struct {
    std::int32_t id = 0; ///< not 0: the rest of this stream's header block must come next
    bool ends = false;
    std::size_t pieces = 0;
    std::vector<std::byte> bytes;
  } block_;
  struct {
    std::vector<std::byte> bytes; ///< empty: none
    request_rules rules;          ///< the state after this block
  } known_block_; ///< the last request's header block; forgotten when a change of the table changes its meaning
  std::int32_t last_id_ = 0;
  std::int64_t window_ = window_at_first;         ///< bytes that the other end accepts
  std::int64_t first_window_ = window_at_first;   ///< the initial window of a stream
  std::int64_t receive_window_ = window_at_first; ///< bytes that the other end may still send
  double flood_count_ = 0;                        ///< the count of count_toward_flood_limit(), at the time below
  coro::time_point flood_counted_at_{};
  bool spoken_to_ = false;
  bool leaving_ = false;    ///< one end has announced that no new streams follow
  bool going_away_ = false; ///< this end has announced it
  bool failed_ = false;
};

} // namespace quorumd::http2
