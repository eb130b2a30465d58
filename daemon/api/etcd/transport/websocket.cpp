#include "daemon/api/etcd/transport/websocket.hpp"

#include "consensus/types/base64.hpp"

#include <boost/beast/websocket/rfc6455.hpp>
#include <boost/endian/conversion.hpp>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace quorumd::api::etcd {
namespace {

// Beast's websocket::stream needs a socket of its own, and Beast has no public interface for frames.
using boost::beast::websocket::close_code;

// Opcodes (RFC 6455, 5.2).
constexpr std::uint8_t continuation_frame = 0x0;
constexpr std::uint8_t text_frame = 0x1;
constexpr std::uint8_t binary_frame = 0x2;
constexpr std::uint8_t close_frame = 0x8;
constexpr std::uint8_t ping_frame = 0x9;
constexpr std::uint8_t pong_frame = 0xa;

constexpr std::size_t frame_header_bytes_max = 14;
constexpr std::size_t control_bytes_max = 125;

/// The length of a frame's header, which its second byte determines.
std::size_t frame_header_bytes(std::uint8_t second) {
  const std::size_t length = second & 0x7f;
  return 2 + (length == 127 ? 8 : length == 126 ? 2 : 0) + ((second & 0x80) != 0 ? 4 : 0);
}

struct websocket_frame {
  std::uint8_t opcode = 0;
  bool last = false; ///< the frame ends its message
  std::uint64_t length = 0;
  std::array<std::uint8_t, 4> mask{};

  [[nodiscard]] bool is_control() const { return opcode >= close_frame; }
};

/// Returns nothing if the protocol forbids a client to send this header.
std::optional<websocket_frame> parse_frame_header(const std::uint8_t* at) {
  websocket_frame f{
      .opcode = static_cast<std::uint8_t>(at[0] & 0x0f), .last = (at[0] & 0x80) != 0, .length = at[1] & 0x7fU};
  const bool extended = (at[0] & 0x70) != 0; // these bits belong to extensions, and this server has none
  const bool masked = (at[1] & 0x80) != 0;
  if (extended || !masked || f.opcode > (f.is_control() ? pong_frame : binary_frame)) return std::nullopt;
  at += 2;
  // A length must not take more bytes than necessary.
  if (f.length == 126) {
    f.length = boost::endian::load_big_u16(at);
    if (f.length < 126) return std::nullopt;
    at += 2;
  } else if (f.length == 127) {
    f.length = boost::endian::load_big_u64(at);
    if (f.length <= 0xffff) return std::nullopt;
    at += 8;
  }
  if (f.is_control() && (!f.last || f.length > control_bytes_max)) return std::nullopt;
  std::copy_n(at, f.mask.size(), f.mask.begin());
  return f;
}

/// Checks UTF-8 that arrives in pieces (RFC 3629, 4). It fails at the first byte that no valid text can have.
class utf8_validator {
 public:
  [[nodiscard]] bool take(std::string_view text) {
    return std::ranges::all_of(text, [this](char c) { return take_byte(static_cast<std::uint8_t>(c)); });
  }
  [[nodiscard]] bool is_between_characters() const { return missing_ == 0; }

 private:
  bool take_byte(std::uint8_t b) {
    if (missing_ != 0) {
      --missing_;
      const bool fits = b >= least_ && b <= most_;
      least_ = 0x80;
      most_ = 0xbf;
      return fits;
    }
    if (b < 0x80) return true;
    if (b < 0xc2 || b > 0xf4) return false;
    missing_ = b < 0xe0 ? 1 : b < 0xf0 ? 2 : 3;
    least_ = b == 0xe0 ? 0xa0 : b == 0xf0 ? 0x90 : 0x80; // excludes overlong forms
    most_ = b == 0xed ? 0x9f : b == 0xf4 ? 0x8f : 0xbf;  // excludes surrogates, and values above U+10FFFF
    return true;
  }

  int missing_ = 0; ///< bytes of the current character
  // The range of the character's next byte.
  int least_ = 0x80;
  int most_ = 0xbf;
};

/// A close frame is empty, or has a code that a client may send and a reason in UTF-8 (RFC 6455, 5.5.1 and 7.4).
bool is_valid_close(std::string_view payload) {
  if (payload.size() < 2) return payload.empty();
  const std::uint16_t code = boost::endian::load_big_u16(reinterpret_cast<const unsigned char*>(payload.data()));
  const bool allowed = (code >= close_code::normal && code <= close_code::unknown_data) ||
                       (code >= close_code::bad_payload && code <= close_code::try_again_later) || code >= 3000;
  utf8_validator reason;
  return allowed && reason.take(payload.substr(2)) && reason.is_between_characters();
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
  websocket_frame frame;
  std::uint64_t left = 0; ///< bytes of the payload that have not arrived

  bool in_message = false;
  bool is_text = false;
  std::uint64_t message_bytes = 0;
  utf8_validator text;

  /// A control frame may come between two frames of a message.
  std::string control;
};

websocket::websocket(std::size_t message_bytes_max, std::function<void(std::string_view)> on_data)
    : message_bytes_max_(message_bytes_max)
    , on_data_(std::move(on_data))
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
  if (!header) return refuse(close_code::protocol_error);
  in_->frame = *header;
  in_->left = header->length;
  in_->in_frame = true;
  if (header->is_control()) return in_->control.clear();
  const bool continues = header->opcode == continuation_frame;
  if (continues != in_->in_message) return refuse(close_code::protocol_error);
  if (!continues) {
    in_->in_message = true;
    in_->is_text = header->opcode == text_frame;
    in_->message_bytes = 0;
  }
  if (header->length > message_bytes_max_ - in_->message_bytes) return refuse(close_code::too_big);
  in_->message_bytes += header->length;
}

void websocket::take_payload(std::span<const std::byte>& bytes) {
  std::array<char, 4096> plain;
  while (reading_ && in_->left != 0 && !bytes.empty()) {
    const auto n = static_cast<std::size_t>(std::min<std::uint64_t>({in_->left, bytes.size(), plain.size()}));
    const std::uint64_t offset = in_->frame.length - in_->left;
    for (std::size_t i = 0; i < n; ++i)
      plain[i] = static_cast<char>(std::to_integer<std::uint8_t>(bytes[i]) ^ in_->frame.mask[(offset + i) % 4]);
    bytes = bytes.subspan(n);
    in_->left -= n;
    const std::string_view part(plain.data(), n);
    if (in_->frame.is_control()) {
      in_->control += part;
      continue;
    }
    if (in_->is_text && !in_->text.take(part)) return refuse(close_code::bad_payload);
    on_data_(part);
  }
}

void websocket::end_frame() {
  in_->in_frame = false;
  switch (in_->frame.opcode) {
  case ping_frame:
    return write(pong_frame, in_->control, true);
  case pong_frame:
    return;
  case close_frame:
    return answer_close();
  default:
    if (!in_->frame.last) return;
    in_->in_message = false;
    if (in_->is_text && !in_->text.is_between_characters()) refuse(close_code::bad_payload);
  }
}

void websocket::answer_close() {
  if (!is_valid_close(in_->control)) return refuse(close_code::protocol_error);
  reading_ = false;
  write(close_frame, in_->control, true);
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
  std::array<std::uint8_t, frame_header_bytes_max> header{static_cast<std::uint8_t>(last ? 0x80 | op : op)};
  if (payload.size() < 126) {
    header[1] = static_cast<std::uint8_t>(payload.size());
  } else if (payload.size() <= 0xffff) {
    header[1] = 126;
    boost::endian::store_big_u16(&header[2], static_cast<std::uint16_t>(payload.size()));
  } else {
    header[1] = 127;
    boost::endian::store_big_u64(&header[2], payload.size());
  }
  out_.append(std::as_bytes(std::span(header).first(frame_header_bytes(header[1]))));
  out_.append(std::as_bytes(std::span(payload)));
}

void websocket::send_text(std::string_view text) {
  write(text_frame, text, true);
}

void websocket::send_fragment(std::string_view piece, bool last) {
  write(std::exchange(in_pieces_, !last) ? continuation_frame : text_frame, piece, last);
}

void websocket::close() {
  write_close(close_code::normal);
}

void websocket::move_output_to(wire::byte_buffer& out) {
  out.append(out_.bytes());
  out_.clear();
}

std::string websocket::accept_of(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"; // RFC 6455, 1.3
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha1(), nullptr);
  return to_base64(std::as_bytes(std::span(digest.data(), size)));
}

} // namespace quorumd::api::etcd
