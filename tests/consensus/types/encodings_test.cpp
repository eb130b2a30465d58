#include "consensus/types/base64.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"

#include <doctest/doctest.h>

#include <utility>

namespace quorumd {

TEST_CASE("only a whole text that fits the type is a number") {
  CHECK(parse_number("18446744073709551615") == UINT64_MAX);
  CHECK(parse_number("007") == 7U);
  CHECK(parse_number("fF", 16) == 255U);
  CHECK(parse_number<int>("-1") == -1);
  CHECK_FALSE(parse_number<std::uint8_t>("256"));
  CHECK_FALSE(parse_number("0x10", 16));
  for (const char* bad : {"", " 1", "1 ", "+1", "-1", "1.0", "1e3", "a", "18446744073709551616"})
    CHECK_MESSAGE(!parse_number(bad), bad);
}

TEST_CASE("hexadecimal digits") {
  CHECK(hex64(0xab) == "00000000000000ab");
  CHECK(short_hex(0) == "0");
  CHECK(short_hex(UINT64_MAX) == "ffffffffffffffff");
  std::string escapes;
  for (const int byte : {0, 15, 16, 255}) append_hex_escape(escapes, static_cast<std::uint8_t>(byte));
  CHECK(escapes == R"(\x00\x0f\x10\xff)");
  const std::string bytes("\0\x7f\xfe", 3);
  CHECK(hex_of_bytes(bytes) == "007ffe");
  CHECK(bytes_of_hex("007fFE") == bytes);
  CHECK(bytes_of_hex("") == "");
  for (const char* bad : {"0", "abc", "0g", "+1", " 1", "0x10", "\xff\xff"}) CHECK_MESSAGE(!bytes_of_hex(bad), bad);
}

TEST_CASE("base64 in each form") {
  using enum base64_form;
  for (const auto& [bytes, text] : {std::pair("", ""), {"f", "Zg=="}, {"fo", "Zm8="}, {"foobar", "Zm9vYmFy"}}) {
    CHECK(to_base64(bytes) == text);
    CHECK(from_canonical_base64(text) == bytes);
  }
  CHECK(to_base64("\xfb\xff", unpadded) == "+/8");
  CHECK(to_base64("\xfb\xff", url) == "-_8");
  CHECK(from_canonical_base64("+/8", unpadded) == "\xfb\xff");
  CHECK_FALSE(from_canonical_base64("+/8=", unpadded));
  for (const char* bad : {"Zg", "Zg=", "Zg..", "Zh==", "Z===", "Zm9v=", "Zm9*", "=Zm9", "Zg==Zg==", "Zm9v\n", "-_8="})
    CHECK_MESSAGE(!from_canonical_base64(bad), bad);
}

// Issuers pad the numbers of their keys, and base64(1) wraps a long hash.
TEST_CASE("base64 of other programs may have padding and line ends") {
  for (const char* text : {"-_8", "-_8="}) CHECK(from_base64(text, base64_form::url) == "\xfb\xff");
  CHECK(from_base64("Zm9v\nYg==\n") == "foob");
  CHECK_FALSE(from_base64("+/8", base64_form::url));
  CHECK_FALSE(from_base64("Zm9*"));
}

} // namespace quorumd
