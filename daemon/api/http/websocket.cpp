#include "daemon/api/http/websocket.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/core/flat_static_buffer.hpp>
#include <boost/beast/websocket/detail/frame.hpp>
#include <boost/beast/websocket/detail/mask.hpp>
#include <boost/beast/websocket/detail/utf8_checker.hpp>
#include <boost/beast/websocket/rfc6455.hpp>
#include <boost/endian/conversion.hpp>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <utility>

namespace quorumd::api {
namespace {

// Beast's websocket::stream needs a socket of its own. The parts that it consists of do not.
namespace ws = boost::beast::websocket;
using ws::detail::opcode;

constexpr auto text_frame = static_cast<std::uint8_t>(opcode::text);
constexpr auto next_frame = static_cast<std::uint8_t>(opcode::cont);
constexpr auto pong_frame = static_cast<std::uint8_t>(opcode::pong);
constexpr auto close_frame = static_cast<std::uint8_t>(opcode::close);

constexpr std::size_t frame_header_bytes_max = 14;
constexpr std::size_t control_bytes_max = 125;

/// The length of a frame's header, which its second byte determines.
std::size_t frame_header_bytes(std::uint8_t second) {
  const std::size_t length = second & 0x7f;
  return 2 + (length == 127 ? 8 : length == 126 ? 2 : 0) + ((second & 0x80) != 0 ? 4 : 0);
}

/// Returns nothing if the length takes more bytes than necessary, which the protocol forbids.
std::optional<ws::detail::frame_header> parse_frame_header(const std::uint8_t* at) {
  ws::detail::frame_header h{};
  h.op = static_cast<opcode>(at[0] & 0x0f);
  h.fin = (at[0] & 0x80) != 0;
  h.rsv1 = (at[0] & 0x40) != 0;
  h.rsv2 = (at[0] & 0x20) != 0;
  h.rsv3 = (at[0] & 0x10) != 0;
  h.mask = (at[1] & 0x80) != 0;
  h.len = at[1] & 0x7f;
  at += 2;
  if (h.len == 126) {
    h.len = boost::endian::load_big_u16(at);
    if (h.len < 126) return std::nullopt;
    at += 2;
  } else if (h.len == 127) {
    h.len = boost::endian::load_big_u64(at);
    if (h.len <= 0xffff) return std::nullopt;
    at += 8;
  }
  if (h.mask) h.key = boost::endian::load_little_u32(at);
  return h;
}

} // namespace

/// The state of the frame and the message that the client is sending.
struct websocket::incoming {
  /// Takes the bytes of a frame's header. Returns false if the header needs more.
  bool take_header(std::span<const std::byte>& bytes) {
    while (!bytes.empty()) {
      header[header_size++] = std::to_integer<std::uint8_t>(bytes.front());
      bytes = bytes.subspan(1);
      if (header_size >= 2 && header_size == frame_header_bytes(header[1])) {
        header_size = 0;
        return true;
      }
    }
    return false;
  }

  std::array<std::uint8_t, frame_header_bytes_max> header{};
  std::size_t header_size = 0;

  bool in_frame = false;
  ws::detail::frame_header frame{};
  ws::detail::prepared_key key{};
  std::uint64_t left = 0; ///< bytes of the payload that have not arrived

  bool in_message = false;
  bool is_text = false;
  std::uint64_t message_bytes = 0;
  ws::detail::utf8_checker text;

  /// A control frame may come between two frames of a message.
  boost::beast::flat_static_buffer<control_bytes_max> control;
};

websocket::websocket(std::size_t message_bytes_max, std::function<void(std::string_view)> heard)
    : message_bytes_max_(message_bytes_max)
    , heard_(std::move(heard))
    , in_(std::make_unique<incoming>()) {}

websocket::~websocket() = default;

bool websocket::receive(std::span<const std::byte> bytes) {
  while (reading_ && !bytes.empty()) {
    if (!in_->in_frame) {
      if (!in_->take_header(bytes)) break;
      begin_frame();
    }
    if (reading_) take_payload(bytes);
    if (reading_ && in_->left == 0) end_frame();
  }
  return reading_;
}

void websocket::begin_frame() {
  const auto header = parse_frame_header(in_->header.data());
  // The reserved bits belong to extensions, and this server has none.
  if (!header || !header->mask || header->rsv1 || header->rsv2 || header->rsv3 || ws::detail::is_reserved(header->op))
    return refuse(ws::close_code::protocol_error);
  in_->frame = *header;
  in_->left = header->len;
  in_->in_frame = true;
  ws::detail::prepare_key(in_->key, header->key);
  if (ws::detail::is_control(header->op)) {
    if (!header->fin || header->len > control_bytes_max) return refuse(ws::close_code::protocol_error);
    in_->control.clear();
    return;
  }
  const bool continues = header->op == opcode::cont;
  if (continues != in_->in_message) return refuse(ws::close_code::protocol_error);
  if (!continues) {
    in_->in_message = true;
    in_->is_text = header->op == opcode::text;
    in_->message_bytes = 0;
  }
  if (header->len > message_bytes_max_ - in_->message_bytes) return refuse(ws::close_code::too_big);
  in_->message_bytes += header->len;
}

void websocket::take_payload(std::span<const std::byte>& bytes) {
  std::array<char, 4096> plain;
  while (reading_ && in_->left != 0 && !bytes.empty()) {
    const auto n = static_cast<std::size_t>(std::min<std::uint64_t>({in_->left, bytes.size(), plain.size()}));
    std::memcpy(plain.data(), bytes.data(), n);
    bytes = bytes.subspan(n);
    in_->left -= n;
    const boost::asio::mutable_buffer part(plain.data(), n);
    ws::detail::mask_inplace(part, in_->key);
    if (ws::detail::is_control(in_->frame.op)) {
      in_->control.commit(boost::asio::buffer_copy(in_->control.prepare(n), part));
      continue;
    }
    if (in_->is_text && !in_->text.write(reinterpret_cast<const std::uint8_t*>(plain.data()), n))
      return refuse(ws::close_code::bad_payload);
    heard_({plain.data(), n});
  }
}

void websocket::end_frame() {
  in_->in_frame = false;
  const auto control = in_->control.data();
  switch (in_->frame.op) {
  case opcode::ping:
    return write(pong_frame, {static_cast<const char*>(control.data()), control.size()}, true);
  case opcode::pong:
    return;
  case opcode::close:
    return answer_close();
  default:
    if (!in_->frame.fin) return;
    in_->in_message = false;
    if (in_->is_text && !in_->text.finish()) refuse(ws::close_code::bad_payload);
  }
}

void websocket::answer_close() {
  const auto payload = in_->control.data();
  ws::close_reason reason;
  boost::beast::error_code wrong;
  ws::detail::read_close(reason, payload, wrong);
  if (wrong) return refuse(ws::close_code::protocol_error);
  reading_ = false;
  write(close_frame, {static_cast<const char*>(payload.data()), payload.size()}, true);
}

void websocket::refuse(std::uint16_t code) {
  reading_ = false;
  write_close(code);
}

void websocket::write_close(std::uint16_t code) {
  const std::array<char, 2> reason{static_cast<char>(code >> 8), static_cast<char>(code & 0xff)};
  write(close_frame, {reason.data(), reason.size()}, true);
}

void websocket::write(std::uint8_t op, std::string_view payload, bool last) {
  if (closed_) return;
  closed_ = op == close_frame;
  ws::detail::frame_header h{};
  h.op = static_cast<opcode>(op);
  h.fin = last;
  h.len = payload.size();
  ws::detail::fh_buffer header;
  ws::detail::write(header, h);
  out_.append({static_cast<const std::byte*>(header.data().data()), header.size()});
  out_.append(std::as_bytes(std::span(payload)));
}

void websocket::say(std::string_view text) {
  write(text_frame, text, true);
}

void websocket::add(std::string_view piece, bool last) {
  write(std::exchange(in_pieces_, !last) ? next_frame : text_frame, piece, last);
}

void websocket::close() {
  write_close(ws::close_code::normal);
}

void websocket::send(wire::byte_buffer& out) {
  out.append(out_.bytes());
  out_.clear();
}

std::string websocket::accept_of(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"; // RFC 6455, 1.3
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha1(), nullptr);
  std::array<unsigned char, std::size_t{2} * EVP_MAX_MD_SIZE> coded{};
  const int length = EVP_EncodeBlock(coded.data(), digest.data(), static_cast<int>(size));
  return {reinterpret_cast<const char*>(coded.data()), static_cast<std::size_t>(length)};
}

} // namespace quorumd::api
