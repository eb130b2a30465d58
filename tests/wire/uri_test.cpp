#include "wire/uri/uri.hpp"

#include <doctest/doctest.h>

#include <format>

namespace quorumd::uri {

TEST_CASE("the parts of a URL may have any character") {
  const auto read = [](std::string_view text) {
    const auto p = parse(text);
    return p ? std::format("{}|{}|{}", p->scheme, p->authority, p->path) : "none";
  };
  CHECK(read("HTTPS://h:1") == "HTTPS|h:1|");
  CHECK(read("http://[fe80::1%25eth0]:1/") == "http|[fe80::1%25eth0]:1|/");
  CHECK(read("http://u:p@s?#%@h/a?b=%") == "http|u:p@s?#%@h|/a?b=%");
  CHECK(read("s3://b/ä b//#") == "s3|b|/ä b//#");
  CHECK(read("unix://localhost:2380") == "unix|localhost:2380|");
  CHECK(read("unix:///run/a:1") == "unix||/run/a:1");
  CHECK(read("unix:////a") == "unix||//a");
  CHECK(read("unix:/a") == "unix||/a");
  CHECK(read("http://") == "http||");
  for (const char* bad : {"", "h", "h:80", "://h", "/a:/b", "a/b://h", "a b://h", "1a://h"})
    CHECK_MESSAGE(read(bad) == "none", bad);
}

TEST_CASE("a request's target is a path or a whole URL") {
  const auto read = [](std::string_view text) {
    const request_target t = target_of(text);
    return std::format("{}|{}|{}", t.host, t.path, t.query);
  };
  CHECK(read("/a{b}?c=[d]?%") == "|/a{b}|c=[d]?%");
  CHECK(read("HTTP://h:1/a?b") == "h:1|/a|b");
  CHECK(read("https://h?b") == "h|/|b");
  for (const char* text : {"", "*", "//h/a", "http:///a", "ftp://h/a"}) CHECK(read(text) == std::format("|{}|", text));
}

TEST_CASE("a parameter is found beside malformed ones") {
  using values = std::vector<std::string>;
  CHECK(values_of("x=%&&a=1&=&ab=2&a=%41+{=}&a", "a") == values{"1", "%41+{=}", ""});
  CHECK(values_of("", "a").empty());
}

TEST_CASE("percent-encoding restores every byte") {
  std::string all;
  for (int b = 0; b < 256; ++b) all += static_cast<char>(b);
  CHECK(decoded(encoded(all)) == all);
  CHECK(encoded("a/b c~\xe4") == "a%2Fb%20c~%E4");
  CHECK(encoded("a/b c", "/ ") == "a/b c");
  CHECK(decoded("a+%2f") == "a+/");
  CHECK(decoded("") == "");
  for (const char* bad : {"%", "%1", "%zz", "%+1", "a%4"}) CHECK_MESSAGE(!decoded(bad), bad);
  CHECK(decoded_where_valid("CORP%5Cann:100%sure%40%4%") == "CORP\\ann:100%sure@%4%");
}

} // namespace quorumd::uri
