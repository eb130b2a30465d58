// The output of a session: control frames of the connection first, then the ready streams in turns.
#include "consensus/types/invariant.hpp"
#include "wire/http2/multiplexer.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::http2 {

void multiplexer::kept_headers::assign(std::span<const header_field> h) {
  clear();
  QUORUMD_INVARIANT(h.size() <= fields_max, "an answer has few headers");
  for (const header_field& f : h) {
    text_.append(f.name).append(f.value);
    sizes_[fields_++] = {static_cast<std::uint32_t>(f.name.size()), static_cast<std::uint32_t>(f.value.size())};
  }
}

void multiplexer::kept_headers::clear() {
  text_.clear();
  if (text_.capacity() > kept_bytes) text_.shrink_to_fit();
  fields_ = 0;
}

void multiplexer::send(wire::byte_buffer& out, std::size_t bytes_max) {
  if (out.size() >= bytes_max) return;
  out.append(said_.bytes());
  said_.clear();
  while (!failed_ && !ready_.empty() && out.size() < bytes_max) {
    stream& s = ready_.front();
    ready_.pop_front();
    if (send_some(s, out)) ready_.push_back(s);
  }
  if (!answer_probe()) return;
  out.append(said_.bytes());
  said_.clear();
}

bool multiplexer::tick() {
  probes_.tick();
  return answer_probe();
}

bool multiplexer::answer_probe() {
  if (!probes_.is_due() || failed_) return false;
  say(frame_type::ping, flag_ack, 0, {probe_pacer::payload[0], probe_pacer::payload[1]});
  probes_.answered(static_cast<std::size_t>(first_window_));
  return true;
}

bool multiplexer::wants_to_send() const {
  return !said_.empty() || (!failed_ && !ready_.empty());
}

bool multiplexer::ended() const {
  return !wants_to_send() && (failed_ || (leaving_ && streams_.empty()));
}

std::byte* multiplexer::say_frame(const frame_head& h) {
  std::byte* const at = said_.prepare(frame_head_bytes + h.bytes);
  said_.commit(frame_head_bytes + h.bytes);
  write_frame_head(at, h);
  return at + frame_head_bytes;
}

void multiplexer::say(frame_type t, std::uint8_t flags, std::int32_t id, std::initializer_list<std::uint32_t> words) {
  std::byte* at =
      say_frame({.bytes = static_cast<std::uint32_t>(words.size() * 4), .type = t, .flags = flags, .stream = id});
  for (const std::uint32_t w : words) {
    store_be(at, w);
    at += 4;
  }
}

void multiplexer::make_ready(stream& s) {
  if (!s.is_linked()) ready_.push_back(s);
}

bool multiplexer::send_some(stream& s, wire::byte_buffer& out) {
  if (!s.cut) {
    if (!s.head.empty()) {
      s.end_sent = s.ended && s.body.empty() && s.trailers.empty();
      send_headers(out, s.id, s.head, s.end_sent);
      s.head.clear();
    }
    if (!s.answered) return false; // only its window has grown
    if (!s.body.empty()) {
      if (!send_body(s, out)) return false;
      if (!s.body.empty()) return true;
    }
    if (!s.ended) return false;
    if (!s.trailers.empty()) {
      send_headers(out, s.id, s.trailers, true);
    } else if (!s.end_sent) {
      write_frame_head(out.prepare(frame_head_bytes), {0, frame_type::data, flag_end_stream, s.id});
      out.commit(frame_head_bytes);
    }
  }
  finish(s, out);
  return false;
}

void multiplexer::send_headers(wire::byte_buffer& out, std::int32_t id, const kept_headers& h, bool last) {
  block_out_.clear();
  encoder_.begin(block_out_);
  h.each([&](const header_field& f) { encoder_.field(block_out_, f); });
  std::span<const std::byte> rest = block_out_.bytes();
  frame_type type = frame_type::headers;
  std::uint8_t flags = last ? flag_end_stream : std::uint8_t{0};
  do {
    const auto piece = rest.first(std::min(rest.size(), frame_bytes_max));
    rest = rest.subspan(piece.size());
    if (rest.empty()) flags |= flag_end_headers;
    write_frame_head(out.prepare(frame_head_bytes), {static_cast<std::uint32_t>(piece.size()), type, flags, id});
    out.commit(frame_head_bytes);
    out.append(piece);
    type = frame_type::continuation;
    flags = 0;
  } while (!rest.empty());
}

bool multiplexer::send_body(stream& s, wire::byte_buffer& out) {
  const std::int64_t window = std::min(s.window, window_);
  if (window <= 0) {
    if (s.window > 0) blocked_.push_back(s);
    return false;
  }
  const std::size_t n = std::min({s.body.size(), frame_bytes_max, static_cast<std::size_t>(window)});
  s.end_sent = s.ended && n == s.body.size() && s.trailers.empty();
  const std::uint8_t flags = s.end_sent ? flag_end_stream : std::uint8_t{0};
  write_frame_head(out.prepare(frame_head_bytes), {static_cast<std::uint32_t>(n), frame_type::data, flags, s.id});
  out.commit(frame_head_bytes);
  out.append(s.body.bytes().first(n));
  s.body.consume(n);
  s.window -= static_cast<std::int64_t>(n);
  window_ -= static_cast<std::int64_t>(n);
  unsent_ -= n;
  probes_.sent(n);
  s.stands = all_stand_ = false;
  handler_.body_left(s.id, n);
  return true;
}

/// The stream's last frame was sent, except for a possible reset. The rest of the request is not needed (RFC 9113,
/// 8.1).
void multiplexer::finish(stream& s, wire::byte_buffer& out) {
  if (s.cut || !s.request_ended) {
    std::byte* const at = out.prepare(frame_head_bytes + 4);
    write_frame_head(at, {4, frame_type::rst_stream, 0, s.id});
    store_be(at + frame_head_bytes, static_cast<std::uint32_t>(s.why));
    out.commit(frame_head_bytes + 4);
  }
  close(s);
}

void multiplexer::answer(std::int32_t id, headers h) {
  begin_answer(id, h);
  end(id, {});
}

void multiplexer::begin_answer(std::int32_t id, std::span<const header_field> h) {
  stream* const s = find(id);
  if (s == nullptr || std::exchange(s->answered, true)) return;
  s->head.assign(h);
  make_ready(*s);
}

void multiplexer::add(std::int32_t id, std::span<const std::byte> bytes) {
  stream* const s = find(id);
  if (s == nullptr) return;
  s->body.append(bytes);
  unsent_ += bytes.size();
  make_ready(*s);
}

void multiplexer::end(std::int32_t id, headers trailers) {
  stream* const s = find(id);
  if (s == nullptr || std::exchange(s->ended, true)) return;
  s->trailers.assign({trailers.begin(), trailers.size()});
  make_ready(*s);
}

bool multiplexer::is_answered(std::int32_t id) const {
  const stream* const s = find(id);
  return s != nullptr && s->answered;
}

void multiplexer::reset(std::int32_t id, error_code why) {
  stream* const s = find(id);
  if (s == nullptr || std::exchange(s->cut, true)) return;
  s->ignores_input = true;
  s->why = why;
  s->unlink(); // it may be in the list of streams that wait for a window
  ready_.push_back(*s);
}

void multiplexer::go_away() {
  if (failed_ || std::exchange(going_away_, true)) return;
  leaving_ = true;
  say(frame_type::goaway, 0, 0,
      {static_cast<std::uint32_t>(last_id_), static_cast<std::uint32_t>(error_code::no_error)});
}

std::size_t multiplexer::window_of(std::int32_t id) const {
  const stream* const s = find(id);
  return s != nullptr && s->window > 0 ? static_cast<std::size_t>(s->window) : 0;
}

/// A stream may wait long for its turn at the connection's window, so that window counts only if no stream moves.
bool multiplexer::is_held_up() {
  bool held_up = std::exchange(all_stand_, unsent_ != 0 && window_ <= 0) && unsent_ != 0;
  for (auto& [id, s] : streams_) {
    const bool waits = !s->body.empty() && s->window <= 0;
    held_up |= std::exchange(s->stands, waits) && waits;
  }
  return held_up;
}

void multiplexer::drop(std::int32_t id) {
  stream* const s = find(id);
  if (s == nullptr) return;
  unsent_ -= s->body.size();
  s->body.clear();
  s->unlink(); // it may be in the list of streams that wait for a window
  ready_.push_back(*s);
}

void multiplexer::drop() {
  for (auto& [id, s] : streams_) s->body.clear();
  unsent_ = 0;
}

} // namespace quorumd::http2
