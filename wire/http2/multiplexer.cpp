#include "wire/http2/multiplexer.hpp"

#include <algorithm>
#include <cstring>

namespace quorumd::http2 {
namespace {

constexpr std::string_view preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::uint32_t header_list_max = 32 * 1024;
/// Maximum size of a header block, and its maximum number of frames.
constexpr std::size_t block_bytes_max = std::size_t{64} * 1024;
constexpr std::size_t block_pieces_max = 16;
/// Resets and refused streams that a client may cause: in a burst, and per second. A client that starts and cancels
/// streams all the time is an attacker.
constexpr double flood_burst = 1000;
constexpr double flood_rate = 100;
/// Maximum bytes of control frames that a client causes and does not read.
constexpr std::size_t said_bytes_max = std::size_t{256} * 1024;
constexpr std::size_t known_block_max = 512;

constexpr std::uint16_t setting_table_bytes = 1;
constexpr std::uint16_t setting_push = 2;
constexpr std::uint16_t setting_streams_max = 3;
constexpr std::uint16_t setting_window = 4;
constexpr std::uint16_t setting_frame_bytes = 5;
constexpr std::uint16_t setting_header_list = 6;
constexpr std::size_t setting_bytes = 6;

/// Removes the padding (RFC 9113, 6.1). Returns false if the padding is longer than the content.
bool strip_padding(const frame_head& h, std::span<const std::byte>& content) {
  if (!h.has(flag_padded)) return true;
  if (content.empty()) return false;
  const auto padding = static_cast<std::size_t>(content.front());
  if (padding >= content.size()) return false;
  content = content.subspan(1, content.size() - 1 - padding);
  return true;
}

} // namespace

multiplexer::multiplexer(const options& o, handler& h)
    : options_(o)
    , handler_(h) {
  std::byte* at = say_frame({.bytes = 3 * setting_bytes, .type = frame_type::settings});
  for (const auto& [name, value] :
       {std::pair{setting_streams_max, o.streams_max}, std::pair{setting_window, o.stream_window},
        std::pair{setting_header_list, header_list_max}}) {
    store_be(at, name, 2);
    store_be(at + 2, value);
    at += setting_bytes;
  }
  if (o.connection_window <= window_at_first) return;
  const auto more = static_cast<std::uint32_t>(o.connection_window - window_at_first);
  say(frame_type::window_update, 0, 0, {more});
  receive_window_ += more;
}

bool multiplexer::receive(std::span<const std::byte> bytes, coro::time_point now) {
  now_ = now;
  if (preface_ < preface.size()) {
    const std::size_t n = std::min(bytes.size(), preface.size() - preface_);
    if (std::memcmp(bytes.data(), preface.data() + preface_, n) != 0) fail(error_code::protocol_error);
    preface_ += n;
    bytes = bytes.subspan(n);
  }
  while (!failed_ && !bytes.empty()) bytes = bytes.subspan(take(bytes));
  if (said_.size() > said_bytes_max) {
    said_.clear();
    fail(error_code::enhance_your_calm);
  }
  return !failed_;
}

std::size_t multiplexer::take(std::span<const std::byte> bytes) {
  if (data_.left != 0) return take_data(bytes);
  if (!part_.empty() || bytes.size() < frame_head_bytes) return take_part(bytes);
  const frame_head h = read_frame_head(bytes.data());
  if (h.bytes > frame_bytes_max) {
    fail(error_code::frame_size_error);
    return bytes.size();
  }
  if (h.type == frame_type::data) {
    begin_data(h);
    return frame_head_bytes;
  }
  if (bytes.size() < frame_head_bytes + h.bytes) return take_part(bytes);
  take_frame(h, bytes.subspan(frame_head_bytes, h.bytes));
  return frame_head_bytes + h.bytes;
}

/// Collects a frame that arrives in several reads.
std::size_t multiplexer::take_part(std::span<const std::byte> bytes) {
  const bool headless = part_.size() < frame_head_bytes;
  const std::size_t whole =
      frame_head_bytes + (headless ? 0 : static_cast<std::size_t>(read_frame_head(part_.bytes().data()).bytes));
  const std::size_t n = std::min(bytes.size(), whole - part_.size());
  part_.append(bytes.first(n));
  if (part_.size() < whole) return n;
  const frame_head h = read_frame_head(part_.bytes().data());
  if (h.bytes > frame_bytes_max) {
    fail(error_code::frame_size_error);
  } else if (h.type == frame_type::data) {
    begin_data(h);
    part_.clear();
  } else if (whole == frame_head_bytes + h.bytes) {
    take_frame(h, part_.bytes().subspan(frame_head_bytes));
    part_.clear();
  }
  return n;
}

void multiplexer::take_frame(const frame_head& h, std::span<const std::byte> content) {
  if (!settings_came_ && (h.type != frame_type::settings || h.has(flag_ack))) return fail(error_code::protocol_error);
  if (block_.id != 0 && h.type != frame_type::continuation) return fail(error_code::protocol_error);
  spoken_to_ = true;
  switch (h.type) {
  case frame_type::data:
    return; // begin_data() handles it
  case frame_type::headers:
    return take_headers(h, content);
  case frame_type::continuation:
    return take_continuation(h, content);
  case frame_type::priority:
    if (h.stream == 0) return fail(error_code::protocol_error);
    if (content.size() != 5) return fail(error_code::frame_size_error);
    return;
  case frame_type::rst_stream:
    return take_reset(h, content);
  case frame_type::settings:
    return take_settings(h, content);
  case frame_type::push_promise:
    return fail(error_code::protocol_error);
  case frame_type::ping:
    return take_ping(h, content);
  case frame_type::goaway:
    if (h.stream != 0) return fail(error_code::protocol_error);
    if (content.size() < 8) return fail(error_code::frame_size_error);
    leaving_ = true;
    return;
  case frame_type::window_update:
    return take_window(h, content);
  }
  // Ignore unknown types (RFC 9113, 5.5).
}

void multiplexer::take_ping(const frame_head& h, std::span<const std::byte> content) {
  if (h.stream != 0) return fail(error_code::protocol_error);
  if (content.size() != 8) return fail(error_code::frame_size_error);
  if (h.has(flag_ack)) return;
  const std::uint32_t payload[] = {load_be(content.data(), 4), load_be(content.data() + 4, 4)};
  if (std::ranges::equal(payload, probe_pacer::payload) && probes_.hold())
    answer_probe();
  else
    say(frame_type::ping, flag_ack, 0, {payload[0], payload[1]});
}

void multiplexer::begin_data(const frame_head& h) {
  if (!settings_came_ || block_.id != 0 || is_idle(h.stream)) return fail(error_code::protocol_error);
  if (h.has(flag_padded) && h.bytes == 0) return fail(error_code::frame_size_error);
  receive_window_ -= h.bytes;
  if (receive_window_ < 0) return fail(error_code::flow_control_error);
  const std::int64_t window = std::max<std::int64_t>(options_.connection_window, window_at_first);
  if (receive_window_ <= window / 2) {
    say(frame_type::window_update, 0, 0, {static_cast<std::uint32_t>(window - receive_window_)});
    receive_window_ = window;
  }
  if (stream* const s = find(h.stream); s != nullptr && !s->ignores_input) {
    if (s->request_ended) {
      refuse(*s, error_code::stream_closed);
    } else {
      s->receive_window -= h.bytes;
      if (s->receive_window < 0) return fail(error_code::flow_control_error);
      const std::int64_t most = std::max<std::int64_t>(options_.stream_window, window_at_first);
      if (s->receive_window <= most / 2 && !h.has(flag_end_stream)) {
        say(frame_type::window_update, 0, h.stream, {static_cast<std::uint32_t>(most - s->receive_window)});
        s->receive_window = most;
      }
    }
  }
  data_ = {.id = h.stream,
           .left = h.bytes,
           .padding = 0,
           .padding_is_known = !h.has(flag_padded),
           .ends = h.has(flag_end_stream)};
  if (data_.left == 0) end_data();
}

std::size_t multiplexer::take_data(std::span<const std::byte> bytes) {
  if (!data_.padding_is_known) {
    data_.padding_is_known = true;
    data_.padding = static_cast<std::size_t>(bytes.front());
    if (data_.padding >= data_.left) fail(error_code::protocol_error);
    if (--data_.left == 0) end_data();
    return 1;
  }
  const std::size_t n = std::min(bytes.size(), data_.left);
  const std::size_t of_body = std::min(n, data_.left - std::min(data_.left, data_.padding));
  data_.left -= n;
  if (stream* const s = find(data_.id); s != nullptr && !s->ignores_input && of_body != 0) {
    if (!s->rules.data(of_body))
      refuse(*s, error_code::protocol_error);
    else
      handler_.data(data_.id, bytes.first(of_body));
  }
  if (data_.left == 0) end_data();
  return n;
}

void multiplexer::end_data() {
  spoken_to_ = true;
  if (!data_.ends) return;
  if (stream* const s = find(data_.id); s != nullptr && !s->ignores_input) end_request(*s);
}

void multiplexer::take_headers(const frame_head& h, std::span<const std::byte> content) {
  if (h.stream % 2 == 0) return fail(error_code::protocol_error);
  if (!strip_padding(h, content)) return fail(error_code::protocol_error);
  if (h.has(flag_priority)) {
    if (content.size() < 5) return fail(error_code::frame_size_error);
    content = content.subspan(5);
  }
  block_.id = h.stream;
  block_.ends = h.has(flag_end_stream);
  if (h.has(flag_end_headers)) return take_block(content);
  block_.pieces = 1;
  block_.bytes.assign(content.begin(), content.end());
}

void multiplexer::take_continuation(const frame_head& h, std::span<const std::byte> content) {
  if (block_.id == 0 || h.stream != block_.id) return fail(error_code::protocol_error);
  if (++block_.pieces > block_pieces_max || block_.bytes.size() + content.size() > block_bytes_max)
    return fail(error_code::enhance_your_calm);
  block_.bytes.insert(block_.bytes.end(), content.begin(), content.end());
  if (!h.has(flag_end_headers)) return;
  take_block(block_.bytes);
  block_.bytes = {};
}

/// Handles a complete header block: a request's headers, or its trailers, which are ignored.
void multiplexer::take_block(std::span<const std::byte> block) {
  const std::int32_t id = std::exchange(block_.id, 0);
  const bool begins = id > last_id_;
  stream* to = nullptr;
  if (begins) {
    last_id_ = id;
    if (going_away_) {
      // The other end knows, or will learn, that this stream is closed.
    } else if (streams_.size() >= options_.streams_max) {
      say(frame_type::rst_stream, 0, id, {static_cast<std::uint32_t>(error_code::refused_stream)});
      if (!count_toward_flood_limit(now_)) return;
    } else {
      to = &open(id);
      handler_.stream_begun(id);
    }
  } else if (stream* const s = find(id); s != nullptr && !s->ignores_input) {
    if (s->request_ended || !block_.ends)
      refuse(*s, s->request_ended ? error_code::stream_closed : error_code::protocol_error);
  }
  if (!read_block(block, to)) return fail(error_code::compression_error);
  stream* const s = find(id);
  if (s == nullptr || s->ignores_input) return;
  if (begins && !s->rules.headers_ended()) return refuse(*s, error_code::protocol_error);
  if (begins) handler_.headers_ended(id);
  if (block_.ends && !s->ignores_input) end_request(*s);
}

bool multiplexer::read_block(std::span<const std::byte> block, stream* to) {
  if (to != nullptr && !known_block_.bytes.empty() && std::ranges::equal(block, known_block_.bytes)) {
    to->rules = known_block_.rules;
    handler_.same_headers(to->id);
    return true;
  }
  decoder_.begin(block);
  header_field f;
  for (;;) {
    const hpack_decoder::step s = decoder_.next(f);
    if (s == hpack_decoder::step::wrong) return false;
    if (s == hpack_decoder::step::end) {
      if (decoder_.changed()) known_block_.bytes.clear();
      if (to != nullptr && !to->ignores_input && !decoder_.changed()) remember(block, *to);
      return true;
    }
    if (to == nullptr || to->ignores_input) continue;
    if (!to->rules.header(f.name, f.value))
      refuse(*to, error_code::protocol_error);
    else if (!handler_.header(to->id, f.name, f.value))
      refuse(*to, error_code::internal_error);
  }
}

/// A client's calls are similar, so most header blocks equal the previous one byte for byte.
void multiplexer::remember(std::span<const std::byte> block, const stream& s) {
  if (block.size() > known_block_max) return;
  known_block_.bytes.assign(block.begin(), block.end());
  known_block_.rules = s.rules;
  handler_.remember_headers(s.id);
}

void multiplexer::end_request(stream& s) {
  if (!s.rules.ended()) return refuse(s, error_code::protocol_error);
  s.request_ended = true;
  handler_.request_ended(s.id);
}

void multiplexer::take_reset(const frame_head& h, std::span<const std::byte> content) {
  if (is_idle(h.stream)) return fail(error_code::protocol_error);
  if (content.size() != 4) return fail(error_code::frame_size_error);
  if (!count_toward_flood_limit(now_)) return;
  if (stream* const s = find(h.stream)) close(*s);
}

void multiplexer::take_settings(const frame_head& h, std::span<const std::byte> content) {
  if (h.stream != 0) return fail(error_code::protocol_error);
  if (content.size() % setting_bytes != 0 || (h.has(flag_ack) && !content.empty()))
    return fail(error_code::frame_size_error);
  settings_came_ = true;
  if (h.has(flag_ack)) return;
  std::int64_t first_window = first_window_;
  for (; !content.empty(); content = content.subspan(setting_bytes)) {
    const std::uint32_t name = load_be(content.data(), 2);
    const std::uint32_t value = load_be(content.data() + 2, 4);
    if (name == setting_table_bytes) encoder_.limit(value);
    if (name == setting_push && value > 1) return fail(error_code::protocol_error);
    if (name == setting_frame_bytes && (value < frame_bytes_max || value >= (1U << 24)))
      return fail(error_code::protocol_error);
    if (name != setting_window) continue;
    if (value > window_max) return fail(error_code::flow_control_error);
    first_window = value;
  }
  // Apply only the last value of the frame, because each change affects the windows of all streams.
  const std::int64_t more = first_window - std::exchange(first_window_, first_window);
  std::vector<std::int32_t> changed;
  for (auto& [id, s] : streams_) {
    if (more == 0) break;
    s->window += more;
    if (s->window > window_max) return fail(error_code::flow_control_error);
    changed.push_back(id);
  }
  std::ranges::sort(changed); // makes the order the same in every run
  for (const std::int32_t id : changed) {
    if (stream* const s = find(id)) make_ready(*s);
    handler_.window_changed(id);
  }
  say(frame_type::settings, flag_ack, 0, {});
}

void multiplexer::take_window(const frame_head& h, std::span<const std::byte> content) {
  if (content.size() != 4) return fail(error_code::frame_size_error);
  const auto more = static_cast<std::int64_t>(load_be(content.data(), 4) & 0x7fffffff);
  if (h.stream == 0) {
    window_ += more;
    if (more == 0) return fail(error_code::protocol_error);
    if (window_ > window_max) return fail(error_code::flow_control_error);
    if (window_ > 0) ready_.splice(ready_.end(), blocked_);
    return;
  }
  if (is_idle(h.stream)) return fail(error_code::protocol_error);
  stream* const s = find(h.stream);
  if (s == nullptr || s->cut) return;
  s->window += more;
  if (more == 0) return refuse(*s, error_code::protocol_error);
  if (s->window > window_max) return refuse(*s, error_code::flow_control_error);
  make_ready(*s);
  handler_.window_changed(h.stream);
}

void multiplexer::refuse(stream& s, error_code why) {
  reset(s.id, why);
  count_toward_flood_limit(now_);
}

void multiplexer::fail(error_code why) {
  if (std::exchange(failed_, true)) return;
  say(frame_type::goaway, 0, 0, {static_cast<std::uint32_t>(last_id_), static_cast<std::uint32_t>(why)});
}

bool multiplexer::count_toward_flood_limit(coro::time_point now) {
  const std::chrono::duration<double> since = now - std::exchange(flood_counted_at_, now);
  flood_count_ = std::max(0.0, flood_count_ - since.count() * flood_rate) + 1;
  if (flood_count_ <= flood_burst) return true;
  fail(error_code::enhance_your_calm);
  return false;
}

multiplexer::stream* multiplexer::find(std::int32_t id) const {
  const auto found = streams_.find(id);
  return found != streams_.end() ? found->second.get() : nullptr;
}

multiplexer::stream& multiplexer::open(std::int32_t id) {
  auto spare = spare_.take();
  std::unique_ptr<stream> s = spare ? std::move(*spare) : std::make_unique<stream>();
  s->id = id;
  s->window = first_window_;
  s->receive_window = std::max<std::int64_t>(options_.stream_window, window_at_first);
  return *(streams_[id] = std::move(s));
}

void multiplexer::close(stream& s) {
  const std::int32_t id = s.id;
  const auto found = streams_.find(id);
  std::unique_ptr<stream> was = std::move(found->second);
  streams_.erase(found);
  unsent_ -= was->body.size();
  was->unlink();
  was->body.clear();
  was->head.clear();
  was->trailers.clear();
  was->answered = was->ended = was->end_sent = was->request_ended = was->stands = was->ignores_input = was->cut = false;
  was->why = error_code::no_error;
  was->rules = {};
  spare_.give(std::move(was));
  handler_.stream_closed(id);
}

} // namespace quorumd::http2
