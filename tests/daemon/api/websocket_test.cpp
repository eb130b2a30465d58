#include "daemon/api/etcd/transport/websocket.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace websocket_test {

using quorumd::api::etcd::websocket;

namespace {

constexpr std::uint8_t text_op = 0x1;
constexpr std::uint8_t binary_op = 0x2;
constexpr std::uint8_t close_op = 0x8;
constexpr std::uint8_t last = 0x80;

std::string big_endian(std::uint64_t n, int bytes) {
  std::string out;
  for (int i = bytes - 1; i >= 0; --i) out += static_cast<char>(n >> (8 * i));
  return out;
}

/// A client's frame, which is masked.
std::string frame_of_client(std::uint8_t first, std::string_view payload) {
  const std::string_view key("\x11\x22\x33\x44", 4);
  std::string f(1, static_cast<char>(first));
  if (payload.size() < 126)
    f += static_cast<char>(0x80 | payload.size());
  else if (payload.size() <= 0xffff)
    f += '\xfe' + big_endian(payload.size(), 2);
  else
    f += '\xff' + big_endian(payload.size(), 8);
  f += key;
  for (std::size_t i = 0; i < payload.size(); ++i) f += static_cast<char>(payload[i] ^ key[i % 4]);
  return f;
}

std::string close_reason(std::uint16_t code) {
  return std::string("\x88\x02", 2) + big_endian(code, 2);
}

struct rig {
  explicit rig(std::size_t most = 1'000'000)
      : socket(most, [this](std::string_view part) { heard += part; }) {}

  bool take(std::string_view bytes) { return socket.receive(std::as_bytes(std::span(bytes))); }
  std::string said() {
    quorumd::wire::byte_buffer out;
    socket.move_output_to(out);
    return {reinterpret_cast<const char*>(out.bytes().data()), out.size()};
  }

  std::string heard;
  websocket socket;
};

} // namespace

TEST_CASE("websocket: frames of every length, whole and byte by byte") {
  for (const std::size_t n : {0U, 1U, 125U, 126U, 4096U, 4097U, 65'535U, 65'536U}) {
    CAPTURE(n);
    std::string payload;
    for (std::size_t i = 0; i < n; ++i) payload += static_cast<char>('a' + i % 26);
    const std::string frames = frame_of_client(last | text_op, payload) + frame_of_client(last | binary_op, "\xff");
    rig whole;
    CHECK(whole.take(frames));
    CHECK(whole.heard == payload + '\xff');
    rig slow;
    for (const char c : frames) REQUIRE(slow.take({&c, 1}));
    CHECK(slow.heard == payload + '\xff');

    whole.socket.send_text(payload);
    const std::string said = whole.said();
    const std::string length = n < 126       ? big_endian(n, 1)
                               : n <= 0xffff ? '\x7e' + big_endian(n, 2)
                                             : '\x7f' + big_endian(n, 8);
    CHECK(said == '\x81' + length + payload);
  }
}

TEST_CASE("websocket: a character and a ping may lie between two frames of a text") {
  rig r;
  const std::string umlaut = "\xc3\xa4";
  CHECK(r.take(frame_of_client(text_op, umlaut.substr(0, 1)) + frame_of_client(0x89, "hi") +
               frame_of_client(last, umlaut.substr(1))));
  CHECK(r.heard == umlaut);
  CHECK(r.said() == "\x8a\x02hi");
  CHECK(r.take(frame_of_client(0x8a, "unasked")));
  CHECK(r.said().empty());
}

TEST_CASE("websocket: a text in pieces is one text, and nothing follows a close") {
  rig r;
  r.socket.send_fragment("ab", false);
  r.socket.send_fragment("c", false);
  r.socket.send_fragment({}, true);
  r.socket.send_text("d");
  r.socket.close();
  r.socket.send_text("late");
  CHECK(r.said() == std::string("\x01\x02"
                                "ab"
                                "\x00\x01"
                                "c"
                                "\x80\x00"
                                "\x81\x01"
                                "d",
                                12) +
                        close_reason(1000));
  CHECK_FALSE(r.take(frame_of_client(last | close_op, big_endian(1000, 2))));
  CHECK(r.said().empty());
}

TEST_CASE("websocket: a close is answered with its own reason") {
  for (const std::string& reason : {std::string(), big_endian(1000, 2), big_endian(4000, 2) + "bye"}) {
    rig r;
    CHECK_FALSE(r.take(frame_of_client(last | close_op, reason) + frame_of_client(last | text_op, "late")));
    CHECK(r.heard.empty());
    CHECK(r.said() == '\x88' + big_endian(reason.size(), 1) + reason);
  }
}

TEST_CASE("websocket: invalid frames end it, with the reason") {
  const auto refused = [](const std::string& bytes) {
    rig r(1000);
    CHECK_FALSE(r.take(bytes));
    return r.said();
  };
  const std::string wrong = close_reason(1002);
  CHECK(refused(std::string("\x81\x01x", 3)) == wrong);                                          // not masked
  CHECK(refused(frame_of_client(0xc1, "x")) == wrong);                                           // a reserved bit
  CHECK(refused(frame_of_client(0x83, "x")) == wrong);                                           // no such frame
  CHECK(refused(frame_of_client(last, "x")) == wrong);                                           // continues nothing
  CHECK(refused(frame_of_client(text_op, "x") + frame_of_client(text_op, "y")) == wrong);        // does not continue
  CHECK(refused(frame_of_client(0x09, "x")) == wrong);                                           // half a ping
  CHECK(refused(frame_of_client(0x89, std::string(126, 'x'))) == wrong);                         // a long ping
  CHECK(refused(std::string("\x81\xfe\x00\x01\x00\x00\x00\x00x", 9)) == wrong);                  // a long length
  CHECK(refused(frame_of_client(last | close_op, "x")) == wrong);                                // half a code
  CHECK(refused(frame_of_client(last | close_op, big_endian(1005, 2))) == wrong);                // never sent
  CHECK(refused(frame_of_client(last | text_op, "\xff\xfe")) == close_reason(1007));             // not UTF-8
  CHECK(refused(frame_of_client(last | text_op, "\xc3")) == close_reason(1007));                 // half a character
  CHECK(refused(frame_of_client(last | text_op, std::string(1001, 'x'))) == close_reason(1009)); // too long
  CHECK(refused(frame_of_client(text_op, std::string(600, 'x')) + frame_of_client(last, std::string(401, 'x'))) ==
        close_reason(1009));
}

TEST_CASE("websocket: a text has only the shortest forms of Unicode's scalar values") {
  for (const char* valid : {"\x7f", "\xc2\x80", "\xdf\xbf", "\xe0\xa0\x80", "\xed\x9f\xbf", "\xee\x80\x80",
                            "\xf0\x90\x80\x80", "\xf4\x8f\xbf\xbf"}) {
    rig r;
    CHECK(r.take(frame_of_client(last | text_op, valid)));
    CHECK(r.heard == valid);
  }
  // Each of these fails before its message ends.
  for (const char* invalid : {"\x80", "\xc1", "\xc2\x7f", "\xc2\xc0", "\xe0\x9f", "\xed\xa0", "\xf0\x8f", "\xf4\x90",
                              "\xf5", "\xf1\x80\x80z"}) {
    rig r;
    CHECK_FALSE(r.take(frame_of_client(text_op, invalid)));
    CHECK(r.said() == close_reason(1007));
  }
}

TEST_CASE("websocket: a close needs a code that clients may send, and a reason in UTF-8") {
  const auto answer_to = [](const std::string& payload) {
    rig r;
    CHECK_FALSE(r.take(frame_of_client(last | close_op, payload)));
    return r.said();
  };
  for (const unsigned code : {1000U, 1003U, 1007U, 1013U, 3000U, 4999U})
    CHECK(answer_to(big_endian(code, 2)) == close_reason(static_cast<std::uint16_t>(code)));
  for (const unsigned code : {0U, 999U, 1004U, 1006U, 1014U, 2999U})
    CHECK(answer_to(big_endian(code, 2)) == close_reason(1002));
  CHECK(answer_to(big_endian(1000, 2) + "\xc3") == close_reason(1002));
}

} // namespace websocket_test
