#include "daemon/api/http/web_rules.hpp"
#include "tests/cluster/raw_client.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace http_heads_test {

using namespace quorumd;
using namespace quorumd::testing;

// Forms of requests in HTTP/1.1, on every path.
namespace {

std::string line_of(const std::string& method, const std::string& target) {
  return method + " " + target + " HTTP/1.1\r\nHost: x\r\n";
}

/// Everything that the node answers until it closes the connection, within two seconds.
std::string all_said(const node_rig& rig, const std::string& requests) {
  raw_connection c(at(rig));
  REQUIRE(c.send(requests));
  std::string said;
  CHECK_MESSAGE(c.closed_within(2s, &said), requests);
  return said;
}

std::string answer_to(const node_rig& rig, const std::string& method, const std::string& target) {
  return all_said(rig, line_of(method, target) + "Connection: close\r\n\r\n");
}

/// Takes no profiles.
struct idle_profiler final : api::profiler {
  std::optional<std::string> begin(const void*, client::profile_request, coro::loop&, receiver) override {
    return "there is none to be had";
  }
  void cancel(const void*) override {}
};

} // namespace

TEST_CASE("http: HEAD is answered like GET, without the body, on every route") {
  idle_profiler profiler;
  node_rig rig({.loops = 1, .clients = {.session = {.profiles = true}}, .profiler = &profiler});
  REQUIRE(served(rig.call(client::health_request{})));
  for (const char* target : {"/health", "/livez", "/readyz?verbose", "/version", "/metrics", "/nothing", "/v3/kv/put",
                             "/v3/nothing", "/debug/pprof/", "/debug/pprof/cmdline", "/debug/pprof/nothing"}) {
    CAPTURE(target);
    const std::string got = answer_to(rig, "GET", target);
    // The next answer on the connection follows the head directly.
    const std::string both =
        all_said(rig, line_of("HEAD", target) + "\r\n" + line_of("GET", "/version") + "Connection: close\r\n\r\n");
    const std::size_t end = both.find("\r\n\r\n");
    REQUIRE(end != std::string::npos);
    CHECK(both.substr(end + 4).starts_with("HTTP/1.1 200 OK\r\n"));
    CHECK(both.ends_with("{\"etcdserver\":\"3.5.33\",\"etcdcluster\":\"3.5.0\"}"));
    CHECK(both.substr(0, both.find("\r\n")) == got.substr(0, got.find("\r\n")));
    const auto length = [](const std::string& said) {
      const std::size_t at = said.find("Content-Length: ");
      return said.substr(at, said.find("\r\n", at) - at);
    };
    if (std::string_view(target) != "/metrics") CHECK(length(both) == length(got));
  }
  CHECK(answer_to(rig, "HEAD", "/debug/pprof/profile")
            .starts_with("HTTP/1.1 405 ")); // a profile would take half a minute
}

TEST_CASE("http: a target may be a whole address, as proxies send it") {
  node_rig rig(with(1));
  REQUIRE(served(rig.call(client::health_request{})));
  CHECK(answer_to(rig, "GET", "http://127.0.0.1:2379/health").ends_with("{\"health\":\"true\",\"reason\":\"\"}"));
  CHECK(answer_to(rig, "GET", "HTTP://x/readyz?verbose").ends_with("[+]linearizable_read ok\nok\n"));
  CHECK(answer_to(rig, "GET", "https://x/version").starts_with("HTTP/1.1 200 "));
  CHECK(answer_to(rig, "GET", "http://x/metrics").starts_with("HTTP/1.1 200 "));
  for (const char* target : {"http://x", "http://x?a=b", "http:///health", "http:/health", "ftp://x/health"})
    CHECK(answer_to(rig, "GET", target).starts_with("HTTP/1.1 404 "));
  const std::string put = R"({"key":"YQ==","value":"Yg=="})";
  const std::string said =
      all_said(rig, line_of("POST", "http://x/v3/kv/put") +
                        "Connection: close\r\nContent-Length: " + std::to_string(put.size()) + "\r\n\r\n" + put);
  CHECK(said.starts_with("HTTP/1.1 200 "));
  CHECK(said.contains("\"revision\""));

  // If the target has a host, it replaces the Host header.
  const api::web_rules rules{.origins = {}, .hosts = {"x", "db.example"}};
  node_rig named({.loops = 1, .clients = {.session = {.web = std::make_shared<const api::web_rules>(rules)}}});
  REQUIRE(served(named.call(client::health_request{})));
  CHECK(answer_to(named, "GET", "http://db.example:2379/health").starts_with("HTTP/1.1 200 "));
  CHECK(answer_to(named, "GET", "http://evil.example/health").starts_with("HTTP/1.1 421 "));
}

TEST_CASE("http: without a leader health is answered at once") {
  node_rig alone({.loops = 2, .clients = {}, .members = 3});
  for (const char* target : {"/health", "/readyz", "/readyz?verbose", "/health?exclude=NOSPACE"}) {
    const auto began = std::chrono::steady_clock::now();
    const std::string said = answer_to(alone, "GET", target);
    CHECK(std::chrono::steady_clock::now() - began < 1s);
    CHECK_MESSAGE(said.starts_with("HTTP/1.1 503 "), said);
    CHECK_MESSAGE(said.contains("RAFT NO LEADER"), said);
  }
}

} // namespace http_heads_test
