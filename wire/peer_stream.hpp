#pragma once

#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "coro/task_group.hpp"
#include "wire/frame.hpp"
#include "wire/handshake.hpp"
#include "wire/inbound_window.hpp"
#include "wire/line_pace.hpp"
#include "wire/outbound_queue.hpp"
#include "wire/peer_message.hpp"
#include "wire/send_window.hpp"
#include "wire/transport.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::wire {

/// The events of a stream. It reports them on the owner's loop.
class peer_stream_events {
 public:
  virtual ~peer_stream_events() = default;
  virtual void on_messages(std::vector<peer_message>& batch, inbound_hold hold) = 0;
  virtual void on_writable(bool writable) = 0;
  /// The number of bytes that wait to be written.
  virtual void on_queue(std::size_t bytes) = 0;
  virtual void on_bad_frame(const std::string& reason) = 0;
  /// The stream failed or was ended. Its tasks run until join().
  virtual void on_ended() = 0;
};

/// One established stream to a member. The reader delivers all messages of one turn together, and the writer writes
/// everything that waits. Belongs to one loop.
class peer_stream {
 public:
  /// `reader` may contain bytes that followed the greeting. The counters must live as long as the stream.
  peer_stream(coro::loop& l, const transport_options& o, std::unique_ptr<coro::stream> s, frame_reader reader,
              peer_info info, bool dialed_here, peer_stream_events& events, peer_counters& counters);
  peer_stream(const peer_stream&) = delete;
  peer_stream& operator=(const peer_stream&) = delete;
  ~peer_stream();

  /// Starts to read and write.
  void start();
  /// Ends the stream at once, and tells the other end if that is possible without waiting. The first reason counts.
  void end(goodbye::cause why, const std::string& reason);
  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] const std::string& reason() const { return reason_; }
  /// Whether the stream ended only because another stream to the same daemon replaced it.
  [[nodiscard]] bool replaced() const { return replaced_; }
  /// Returns when the stream's tasks have ended. Call end() first.
  [[nodiscard]] coro::task<void> join();

  // Queue a message. They have no effect after the end.
  void send(const peer_message& m);
  void send(group_id group, const raft::message& m);
  /// Requests a sign of life now.
  void probe();
  /// Sends a probe after `probe_after` of silence, and ends the stream after `patience`. The probe always has half of
  /// the patience, even if this node was paused before. Returns the time of the next check.
  coro::time_point watch(coro::duration probe_after, coro::duration patience);

  [[nodiscard]] const peer_info& info() const { return info_; }
  [[nodiscard]] bool dialed_here() const { return dialed_here_; }
  [[nodiscard]] const std::string& remote() const { return stream_->remote(); }
  [[nodiscard]] const coro::stream& line() const { return *stream_; }
  [[nodiscard]] std::size_t queued_bytes() const { return queue_.bytes(); }
  [[nodiscard]] coro::time_point since() const { return since_; }

 private:
  [[nodiscard]] coro::task<void> run_reader();
  [[nodiscard]] coro::task<void> run_writer();
  void read_batch();
  void decode_frames();
  [[nodiscard]] std::string take_frame(std::span<const std::byte> frame, frame_reader& source);
  [[nodiscard]] std::string take_piece(std::span<const std::byte> bytes);
  void heed_pace();
  void heed_window();
  void queue_probe();
  void deliver();
  void note_queueing();
  void fail_io(const char* doing, const boost::system::error_code& error);
  void queued();
  void note_room();

  coro::loop& loop_;
  const transport_options& options_;
  std::unique_ptr<coro::stream> stream_;
  frame_reader reader_;
  const peer_info info_;
  const bool dialed_here_;
  peer_stream_events& events_;
  peer_counters& counters_;

  // Only for the loop:
  outbound_queue queue_;
  line_pace pace_;
  std::optional<send_window> in_flight_;
  std::size_t unsent_max_;             ///< in the kernel
  coro::time_point queued_since_;      ///< when the oldest waiting bytes were queued
  std::optional<frame_reader> pieces_; ///< the reader for a frame that arrives in pieces
  chunk_arena arena_;
  const std::shared_ptr<inbound_window> window_;
  std::vector<peer_message> batch_;
  std::size_t batch_bytes_ = 0;
  bool paused_ = false; ///< the window is full
  coro::time_point since_;
  coro::time_point heard_;
  coro::time_point begun_; ///< when the first part of the incomplete frame arrived
  coro::time_point probed_at_;
  bool probed_ = false;
  bool writable_ = true;
  bool ended_ = false;
  bool replaced_ = false;
  std::string reason_;
  coro::event wake_;
  coro::task_group tasks_;
};

} // namespace quorumd::wire
