#pragma once

#include "wire/byte_buffer.hpp"
#include "wire/peer_codec.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::wire {

struct outbound_options {
  /// The queue counts as full from here on, and has room again at half of it.
  std::size_t pause_bytes = std::size_t{32} * 1024 * 1024;
  std::size_t bytes_max = std::size_t{64} * 1024 * 1024;    ///< senders that obey full() never reach this
  std::size_t block_bytes = std::size_t{256} * 1024;        ///< written from one class before the next choice
  std::size_t coalesce_bytes = std::size_t{64} * 1024;      ///< up to this size, all classes leave in one write
  std::size_t bulk_credit_bytes = std::size_t{1024} * 1024; ///< after this much log, one bulk frame is sent
};

/// The queue of one stream. It holds whole frames, encoded when they are queued, in three classes. All frames that
/// arrive during a write leave in the next one, in the order control, log, bulk. No class starves: after each credit of
/// log bytes, a bulk frame is sent. Frames are never dropped or reordered within their class. A newer heartbeat of a
/// group replaces the waiting one, and the heartbeats of all groups share a frame.
///
/// Control frames wait only for the frame that is being written. Larger frames of log or bulk are split into pieces,
/// and only control frames go between the pieces.
///
/// The class does no I/O: the owner writes next() and reports the written bytes with written().
class outbound_queue {
 public:
  explicit outbound_queue(outbound_options o = {})
      : options_(o) {}
  outbound_queue(const outbound_queue&) = delete;
  outbound_queue& operator=(const outbound_queue&) = delete;

  /// Queues the whole frames that encode(buffer) appends.
  template <class Encode>
  void push(traffic t, Encode&& encode) {
    byte_buffer& lane = lanes_[static_cast<std::size_t>(t)];
    const std::size_t before = lane.size();
    std::forward<Encode>(encode)(lane);
    queued_bytes_ += lane.size() - before;
  }
  void push(const peer_message& m);
  void push(group_id group, const raft::message& m);

  /// Limits the bytes that a control frame waits for. A frame that cannot be split may exceed the limit.
  void set_ahead(std::size_t bytes) { ahead_ = bytes; }
  /// Limits the data, which is log and bulk, of each further block. A single frame may exceed it. 0: data waits.
  void limit_data(std::size_t bytes) { data_block_ = std::min(bytes, options_.block_bytes); }
  /// The sum of the data that is ahead of a control frame which is queued now.
  [[nodiscard]] std::uint64_t data_sent() const { return data_sent_; }

  /// The next bytes to write; empty if there are none. They start at the same byte until written() is called.
  [[nodiscard]] std::span<const std::byte> next();
  /// The first n bytes of next() were written.
  void written(std::size_t n);
  /// Whether a frame was written partly. Only its rest may follow.
  [[nodiscard]] bool mid_frame() const { return frame_left_ != 0; }

  /// Bytes of waiting frames and heartbeats.
  [[nodiscard]] std::size_t bytes() const;
  [[nodiscard]] bool empty() const { return bytes() == 0; }
  /// Whether senders should stop queueing until there is room again.
  [[nodiscard]] bool full();
  [[nodiscard]] bool over_limit() const { return bytes() > options_.bytes_max; }

 private:
  void encode_heartbeats_waiting();
  void choose();
  void choose_frames(byte_buffer& from, std::size_t bytes_max);
  [[nodiscard]] bool control_waits() const;
  [[nodiscard]] bool too_large(std::size_t frame) const;
  void cut(traffic t);
  [[nodiscard]] byte_buffer& lane(traffic t) { return lanes_[static_cast<std::size_t>(t)]; }

  outbound_options options_;
  std::array<byte_buffer, traffic_classes> lanes_;
  byte_buffer pieces_; ///< pieces of one frame
  std::vector<group_heartbeat> heartbeats_;
  std::vector<group_heartbeat_response> heartbeat_responses_;
  std::size_t queued_bytes_ = 0; ///< bytes in the lanes and in pieces
  std::size_t ahead_ = SIZE_MAX;
  std::size_t data_block_ = options_.block_bytes;
  std::uint64_t data_sent_ = 0;

  byte_buffer* current_ = lanes_.data(); ///< the buffer that is being written
  std::size_t block_left_ = 0;
  std::size_t frame_left_ = 0; ///< the rest of a partly written frame
  std::size_t log_bytes_since_bulk_ = 0;
  bool full_ = false;
};

} // namespace quorumd::wire
