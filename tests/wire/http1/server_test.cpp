#include "wire/http1/server.hpp"

#include <doctest/doctest.h>

#include <span>
#include <string>
#include <string_view>

namespace quorumd::http1 {
namespace {

struct rig {
  /// Returns the status for a malformed request, or 0.
  unsigned receive(std::string_view text) {
    http.input().append(std::as_bytes(std::span(text)));
    server::progress step;
    while (!http.is_complete() && !step.error && !step.needs_input) step = http.parse();
    return step.error ? step.error->status : 0;
  }
  std::string sent() {
    std::string text(reinterpret_cast<const char*>(out.bytes().data()), out.size());
    out.clear();
    return text;
  }

  wire::byte_buffer out;
  server http{out, 5};
};

} // namespace

TEST_CASE("http1: requests come in pieces and several at a time") {
  rig r;
  CHECK(r.receive("POST /a?b HTTP/1.1\r\nContent-Le") == 0);
  CHECK_FALSE(r.http.has_head());
  CHECK(r.receive("ngth: 5\r\n\r\nhelloGET /c HTTP/1.1\r\nConnection: close\r\n\r\n") == 0);
  CHECK(r.http.target() == "/a?b");
  CHECK(r.http.field("content-length").value_or("") == "5");
  CHECK(r.http.body() == "hello");
  CHECK(r.http.keeps_alive());
  r.http.next_request();
  CHECK(r.receive("") == 0);
  CHECK(r.http.method() == "GET");
  CHECK_FALSE(r.http.keeps_alive());
  r.http.inform(100);
  CHECK(r.sent() == "HTTP/1.1 100 Continue\r\n\r\n");
}

TEST_CASE("http1: heads and bodies have limits") {
  CHECK(rig().receive("POST / HTTP/1.1\r\nContent-Length: 6\r\n\r\n") == 413);
  CHECK(rig().receive("GET / HTTP/1.1\r\nA: " + std::string(17'000, 'a') + "\r\n\r\n") == 413);
}

TEST_CASE("http1: HEAD gets no body, but a malformed request after it does") {
  rig r;
  CHECK(r.receive("HEAD / HTTP/1.1\r\n\r\n") == 0);
  r.http.next_request();
  r.http.respond(200, "a/b", "ok");
  CHECK(r.sent() == "HTTP/1.1 200 OK\r\nContent-Type: a/b\r\nContent-Length: 2\r\n\r\n");
  CHECK(r.receive("\x16\x03\r\n\r\n") == 400);
  r.http.respond(400, "a/b", "no");
  CHECK(r.sent().ends_with("Connection: close\r\n\r\nno"));
}

TEST_CASE("http1: a response of unknown length has chunks, or ends with the connection") {
  const auto streamed = [](std::string_view request) {
    rig r;
    CHECK(r.receive(request) == 0);
    r.http.begin_response("a/b", {});
    for (const char* part : {"one", "", "more"}) r.http.add(part);
    r.http.end_response();
    return r.sent();
  };
  CHECK(streamed("GET / HTTP/1.1\r\n\r\n").ends_with("chunked\r\n\r\n3\r\none\r\n4\r\nmore\r\n0\r\n\r\n"));
  CHECK(streamed("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
            .ends_with("a/b\r\nConnection: close\r\n\r\nonemore"));
}

} // namespace quorumd::http1
