#include "coro/text_file.hpp"

#include <doctest/doctest.h>

namespace quorumd::coro {
namespace {

using namespace std::string_literals;

/// The text, followed by the error if there is one. It must not depend on how the file is cut.
std::string decoded_in_pieces(std::string_view file) {
  std::string first;
  for (const std::size_t piece : {100U, 1U, 2U, 3U, 5U}) {
    text_decoder decoder;
    std::string out;
    for (std::size_t at = 0; at < file.size(); at += piece) decoder.feed(out, file.substr(at, piece));
    decoder.finish(out);
    if (decoder.error()) out += decoder.error().message();
    if (piece == 100) first = out;
    CHECK(out == first);
  }
  return first;
}

TEST_CASE("a byte order mark decides the encoding") {
  CHECK(decoded_in_pieces("\xff\xfez\0\xe4\0\xac\x20\x3d\xd8\x00\xde"s) == "zä€😀");
  CHECK(decoded_in_pieces("\xfe\xff\0z\0\xe4\x20\xac\xd8\x3d\xde\x00"s) == "zä€😀");
  CHECK(decoded_in_pieces("\xff\xfez\0"s) == "z");
  CHECK(decoded_in_pieces("\xef\xbb\xbfzä") == "zä");
  for (const char* mark : {"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}) CHECK(decoded_in_pieces(mark) == "");
}

TEST_CASE("without a mark, the bytes stay as they are") {
  for (const std::string& file : {""s, "a"s, "k\xfc\xff"s, "k\t\0\r\n\xef\xbb\xbf"s})
    CHECK(decoded_in_pieces(file) == file);
}

TEST_CASE("a file that is no text is refused with the cause") {
  for (const std::string& file : {"a\0b\0"s, "\0a\0b"s, "\0"s, "\xff\xfe\0\0a\0\0\0"s, "\0\0\xfe\xff"s})
    CHECK(decoded_in_pieces(file).starts_with("it has a zero byte"));
  for (const std::string& end : {"z"s, "\x3d\xd8"s, "\x3d\xd8z\0"s, "\x00\xdez\0"s})
    CHECK(decoded_in_pieces("\xff\xfez\0"s + end).starts_with("zit has the byte order mark of UTF-16"));
  CHECK(decode_text("\xff\xfez").error().category() == text_category());
}

TEST_CASE("the lines of a whole file end with LF") {
  CHECK(decode_text("a\r\nb\rc\n\r\r\n\nd\r").value() == "a\nb\nc\n\n\nd\n");
}

TEST_CASE("joined files give the same text as each of them alone") {
  const std::string mark = "\xef\xbb\xbf";
  for (const std::string end : {"\n", "\r\n", "\r", "\r\r\n"})
    for (const std::string& first : {mark, std::string()})
      CHECK(decode_text(first + "[a]" + end + "k=1" + end + mark + "[b]" + end).value() == "[a]\nk=1\n[b]\n");
}

TEST_CASE("the decoder names the line with half a character") {
  text_decoder decoder;
  std::string text;
  decoder.feed(text, std::string_view("\xff\xfez\0\n\0\x00\xdcz\0\n\0", 12));
  CHECK(decoder.error());
  CHECK(decoder.error_line() == 2);
}

} // namespace
} // namespace quorumd::coro
