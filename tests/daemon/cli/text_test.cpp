#include "daemon/cli/framework/terminal/escapes.hpp"

#include <doctest/doctest.h>

#include <random>
#include <vector>

namespace quorumd::cli::text_test {
namespace {

std::string escaped(std::string_view bytes) {
  std::string out;
  append_escaped(out, bytes);
  return out;
}
std::string mistake(std::string_view text) {
  std::string out;
  const auto r = append_unescaped(out, text);
  return r.has_error() ? r.error().message() : std::string();
}

} // namespace

// Tabs, line feeds, backslashes, control characters and invalid UTF-8 are escaped. Other text is not.
TEST_CASE("escapes") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", ""},
      {"plain text", "plain text"},
      {"a\tb\nc\\d", "a\\tb\\nc\\\\d"},
      {"\r\x01\x7f", "\\x0d\\x01\\x7f"},
      {std::string("\0", 1), "\\x00"},
      {"Grüße, 世界 🌍", "Grüße, 世界 🌍"},
      {"\xff\xfe", "\\xff\\xfe"},
      {"\xc3", "\\xc3"},                            // cut short
      {"\xc0\x80", "\\xc0\\x80"},                   // overlong
      {"\xed\xa0\x80", "\\xed\\xa0\\x80"},          // a surrogate
      {"\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80"}, // above the last character
      {"\xe4\xb8!", "\\xe4\\xb8!"},
  };
  for (const auto& [bytes, text] : cases) {
    CHECK(escaped(bytes) == text);
    std::string back;
    REQUIRE(append_unescaped(back, text).has_value());
    CHECK(back == bytes);
  }
}

// Any bytes survive. The escaped text has neither tabs nor line ends.
TEST_CASE("escapes round trip") {
  std::mt19937_64 random(42);
  for (int i = 0; i < 5000; ++i) {
    std::string bytes(random() % 40, '\0');
    for (char& c : bytes)
      c = static_cast<char>(random() % 4 == 0 ? "\\\t\nx0"[random() % 5] : static_cast<char>(random()));
    const std::string text = escaped(bytes);
    CHECK(text.find_first_of("\t\n") == std::string::npos);
    CHECK(is_utf8(text));
    std::string back;
    REQUIRE(append_unescaped(back, text).has_value());
    CHECK(back == bytes);
  }
}

// The error names the column.
TEST_CASE("bad escapes") {
  CHECK(mistake("ab\\") == "column 3: expected one of the escapes \\t \\n \\\\ \\xHH");
  CHECK(mistake("\\q") == "column 1: expected one of the escapes \\t \\n \\\\ \\xHH");
  CHECK(mistake("abc\\x1") == "column 4: expected two hexadecimal digits after \\x");
  CHECK(mistake("\\x1g") == "column 1: expected two hexadecimal digits after \\x");
  CHECK(mistake("a\tb") == "column 2: write a tab inside a field as \\t");
  CHECK(mistake("\\xAf\\xfF").empty());
}

// Numbers and texts for messages.
TEST_CASE("grouped, counted and shown") {
  CHECK(grouped(0) == "0");
  CHECK(grouped(999) == "999");
  CHECK(grouped(1000) == "1,000");
  CHECK(grouped(1234567) == "1,234,567");
  CHECK(counted(1, "key") == "1 key");
  CHECK(counted(2000, "key") == "2,000 keys");
  CHECK(shown("a\tb") == "'a\\tb'");
  CHECK(shown(std::string(100, 'a')) == "'" + std::string(60, 'a') + "…'");
}

// Each column is as wide as its widest cell. Cells after the last heading are notes. No line ends with spaces.
TEST_CASE("columns") {
  CHECK(in_columns(std::vector<std::vector<std::string>>{{"name", "n"}, {"a", "100", "why"}, {"longer", "1"}}) ==
        "name    n\n"
        "a       100  why\n"
        "longer  1\n");
  CHECK(in_columns({}).empty());
}

TEST_CASE("no control character of a key or a cell reaches the terminal") {
  CHECK(escaped("\xc2\x9b\xc2\xa0") == "\\xc2\\x9b\xc2\xa0");
  const std::vector<std::vector<std::string>> cells{{"a\nb", "\x1b[2J"}, {"c\\t", "d"}};
  CHECK(in_columns(cells) == "a\\x0ab  \\x1b[2J\nc\\t     d\n");
}

} // namespace quorumd::cli::text_test
