#include "wire/outbound_queue.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>

namespace quorumd::wire {
namespace {

/// A notice that replaces a heartbeat gets that heartbeat's answer.
void replace(raft::heartbeat& waiting, raft::heartbeat next) {
  next.is_notice = next.is_notice && waiting.is_notice;
  waiting = next;
}

/// An answer to a message from an older term must not replace a waiting answer with a higher round in the same term.
void replace(raft::heartbeat_response& waiting, const raft::heartbeat_response& next) {
  if (next.term != waiting.term || next.round >= waiting.round) waiting = next;
}

/// The latest heartbeat of a group replaces a waiting one.
template <class Beat, class Body>
void merge(std::vector<Beat>& waiting, group_id group, const Body& body) {
  const auto at =
      std::lower_bound(waiting.begin(), waiting.end(), group, [](const Beat& b, group_id g) { return b.group < g; });
  if (at == waiting.end() || at->group != group)
    waiting.insert(at, Beat{group, body});
  else
    replace(at->body, body);
}

} // namespace

void outbound_queue::push(const peer_message& m) {
  if (const auto* r = std::get_if<raft_message>(&m)) {
    push(r->group, r->body);
    return;
  }
  push(traffic_of(m), [&](byte_buffer& out) { encode_peer(out, m); });
}

void outbound_queue::push(group_id group, const raft::message& m) {
  if (const auto* beat = std::get_if<raft::heartbeat>(&m))
    merge(heartbeats_, group, *beat);
  else if (const auto* response = std::get_if<raft::heartbeat_response>(&m))
    merge(heartbeat_responses_, group, *response);
  else
    push(traffic_of(m), [&](byte_buffer& out) { encode_peer(out, group, m); });
}

std::size_t outbound_queue::bytes() const {
  return queued_bytes_ + heartbeats_.size() * sizeof(group_heartbeat) +
         heartbeat_responses_.size() * sizeof(group_heartbeat_response);
}

bool outbound_queue::full() {
  const std::size_t now = bytes();
  full_ = full_ ? now > options_.pause_bytes / 2 : now >= options_.pause_bytes;
  return full_;
}

void outbound_queue::encode_heartbeats_waiting() {
  if (!heartbeats_.empty())
    push(traffic::control, [&](byte_buffer& out) { encode_heartbeats(out, std::span(std::as_const(heartbeats_))); });
  if (!heartbeat_responses_.empty())
    push(traffic::control,
         [&](byte_buffer& out) { encode_heartbeats(out, std::span(std::as_const(heartbeat_responses_))); });
  heartbeats_.clear();
  heartbeat_responses_.clear();
}

bool outbound_queue::too_large(std::size_t frame) const {
  return frame > ahead_;
}

/// Takes whole frames from the front: at least one, then more within the limit, up to a frame that must be split.
void outbound_queue::choose_frames(byte_buffer& from, std::size_t bytes_max) {
  current_ = &from;
  std::span<const std::byte> rest = from.bytes();
  do {
    const std::size_t frame = frame_bytes(rest);
    if (block_left_ != 0 && (block_left_ + frame > bytes_max || (&from != &pieces_ && too_large(frame)))) return;
    block_left_ += frame;
    rest = rest.subspan(frame);
  } while (!rest.empty());
}

/// Splits the first frame of the lane if it is too large.
void outbound_queue::cut(traffic t) {
  byte_buffer& from = lane(t);
  const std::size_t frame = frame_bytes(from.bytes());
  if (!too_large(frame)) return;
  for (std::size_t at = 0; at < frame; at += ahead_)
    encode_piece(pieces_, from.bytes().subspan(at, std::min(ahead_, frame - at)));
  from.consume(frame);
  queued_bytes_ += pieces_.size() - frame;
}

void outbound_queue::choose() {
  encode_heartbeats_waiting();
  if (queued_bytes_ == 0) return;
  byte_buffer& control = lane(traffic::control);
  if (data_block_ == 0 && control.empty()) return;
  byte_buffer& log = lane(traffic::log);
  byte_buffer& bulk = lane(traffic::bulk);
  const bool several = !control.empty() + !log.empty() + !bulk.empty() > 1;
  if (pieces_.empty() && several && queued_bytes_ <= std::min({options_.coalesce_bytes, ahead_, data_block_})) {
    data_sent_ += log.size() + bulk.size();
    control.append(log.bytes()); // copying so little is cheaper than another write
    log.clear();
    control.append(bulk.bytes());
    bulk.clear();
    current_ = &control;
    block_left_ = control.size();
  } else if (!control.empty()) {
    choose_frames(control, options_.block_bytes);
  } else if (!pieces_.empty()) {
    choose_frames(pieces_, data_block_);
  } else if (!bulk.empty() && (log.empty() || log_bytes_since_bulk_ >= options_.bulk_credit_bytes)) {
    log_bytes_since_bulk_ = 0;
    cut(traffic::bulk);
    choose_frames(pieces_.empty() ? bulk : pieces_, 1);
  } else {
    cut(traffic::log);
    choose_frames(pieces_.empty() ? log : pieces_, data_block_);
    log_bytes_since_bulk_ += block_left_;
  }
}

bool outbound_queue::control_waits() const {
  return !heartbeats_.empty() || !heartbeat_responses_.empty() || !lanes_.front().empty();
}

std::span<const std::byte> outbound_queue::next() {
  if (current_ != lanes_.data() && control_waits()) block_left_ = frame_left_;
  if (block_left_ == 0) choose();
  return current_->bytes().first(block_left_);
}

void outbound_queue::written(std::size_t n) {
  QUORUMD_INVARIANT(n <= block_left_, "a write takes at most the offered bytes");
  block_left_ -= n;
  queued_bytes_ -= n;
  if (current_ != lanes_.data()) data_sent_ += n;
  while (n != 0) {
    if (frame_left_ == 0) frame_left_ = frame_bytes(current_->bytes());
    const std::size_t part = std::min(n, frame_left_);
    current_->consume(part);
    frame_left_ -= part;
    n -= part;
  }
}

} // namespace quorumd::wire
