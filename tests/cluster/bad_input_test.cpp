#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstring>
#include <random>

namespace bad_input_test {

using namespace quorumd::testing;

namespace {

std::string frame_header(std::uint32_t segments_less_one, std::uint32_t words) {
  std::string h(8, '\0');
  std::memcpy(h.data(), &segments_less_one, 4);
  std::memcpy(h.data() + 4, &words, 4);
  return h;
}

std::string noise(std::size_t bytes, unsigned seed) {
  std::mt19937 random(seed);
  std::string out(bytes, '\0');
  for (char& b : out) b = static_cast<char>(random());
  return out;
}

/// Something to send, and what the log then has.
struct bad {
  const char* what;
  std::string bytes;
  const char* told;  ///< a part of the log line; empty: only the connection must end
  bool half = false; ///< the sender closes the connection in the middle
};

std::vector<bad> bad_things() {
  std::vector<bad> all;
  all.push_back({"random bytes", noise(4096, 1), ""});
  all.push_back({"an oversized frame", frame_header(0, 0x10000000) + noise(64, 2), ""});
  all.push_back({"several segments", frame_header(3, 8) + noise(256, 3), ""});
  all.push_back({"an empty frame", frame_header(0, 0), ""});
  all.push_back({"a truncated frame", frame_header(0, 100) + noise(64, 4), "", true});
  all.push_back({"a request that only begins as HTTP", "GET / HTTP/1.1\r\nHost quorumd\r\n\r\n", "HTTP"});
  return all;
}

void leave_unharmed(cluster& c, std::size_t i, int round) {
  const std::string value = "still here " + std::to_string(round);
  const command_result put = c.at(i, {"put", "key", value});
  REQUIRE_MESSAGE(put.code == 0, put.errors);
  REQUIRE(c.at(i, {"get", "key"}).output == value + "\n");
}

} // namespace

// Invalid data at the client port ends its connection, with a log line that names the sender. Other clients, connected
// or new, are served as before.
TEST_CASE("invalid data at the client port ends the sender's connection") {
  cluster c("bad_client", {.steady = true});
  c.start_all();
  c.wait_all_healthy();
  raw_connection beside(c.client_place(0));
  int round = 0;
  for (const bad& b : bad_things()) {
    INFO(b.what);
    const std::size_t before = c.log(0).size();
    {
      raw_connection sender(c.client_place(0));
      REQUIRE(sender.connected());
      REQUIRE(sender.send(b.bytes));
      if (!b.half) REQUIRE(sender.closed_within(seconds(10)));
    }
    if (!b.half) {
      REQUIRE(
          eventually([&] { return c.log(0).find("closed the client 127.", before) != std::string::npos; }, seconds(5)));
      REQUIRE(c.log(0).find(b.told, before) != std::string::npos);
    }
    leave_unharmed(c, 0, ++round);
  }
  // A valid frame with an invalid request gets an error, and the connection stays open.
  quorumd::wire::byte_buffer out;
  quorumd::client::encode_request(out, 7, seconds(5),
                                  quorumd::kv::command(quorumd::kv::put{.key = "", .value = "no key"}));
  quorumd::client::encode_request(out, 8, seconds(5),
                                  quorumd::kv::command(quorumd::kv::put{.key = "key", .value = "v"}));
  REQUIRE(beside.send(out));
  for (int answers = 0; answers < 2; ++answers) {
    const auto reply = beside.receive(seconds(5));
    REQUIRE(reply.has_value());
    const bool failed = std::holds_alternative<quorumd::client::client_error>(reply->body);
    REQUIRE(failed == (reply->id == 7));
  }
}

// The same at the peer port. The streams between the members stay open.
TEST_CASE("invalid data at the peer port ends the sender's connection") {
  cluster c("bad_peer", {.nodes = 3, .set = {"limits.handshake_timeout=1s"}});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const std::uint64_t term = c.status(leader)->term.value();
  int round = 0;
  for (const bad& b : bad_things()) {
    INFO(b.what);
    const std::size_t before = c.log(leader).size();
    {
      raw_connection sender(c.peer_place(leader));
      REQUIRE(sender.connected());
      REQUIRE(sender.send(b.bytes));
      // The handshake's time limit ends connections that sent only a part.
      REQUIRE(sender.closed_within(seconds(10)));
    }
    REQUIRE(eventually([&] { return c.log(leader).find(" 127.", before) != std::string::npos; }, seconds(5)));
    leave_unharmed(c, leader, ++round);
  }
  REQUIRE(c.status(leader)->term.value() == term);
}

// The peer port waits for a member's handshake and sends nothing.
TEST_CASE("a client at the peer port learns the right port") {
  cluster c("client_at_peer_port", {.nodes = 1});
  c.start(0);
  c.wait_healthy(0);
  const place members = c.peer_place(0);
  const command_result r =
      c.run({"get", "a", "--endpoint", members.ip + ":" + std::to_string(members.port), "--timeout", "2s"});
  CHECK(r.code != 0);
  CHECK(r.errors.contains("Use the one for clients (listen.client)"));
}

// Silent connections to the peer port are closed. However many there are, members can still connect.
TEST_CASE("silent connections at the peer port do not block members") {
  cluster c("bad_silent", {.nodes = 3, .set = {"limits.handshake_timeout=1s"}});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t f = c.follower();
  std::vector<std::unique_ptr<raw_connection>> silent;
  for (int i = 0; i < 100; ++i) silent.push_back(std::make_unique<raw_connection>(c.peer_place(f)));
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != f) {
      c.kill(i);
      c.start(i);
    }
  c.wait_all_healthy();
  for (auto& s : silent) REQUIRE((!s->connected() || s->closed_within(seconds(10))));
}

TEST_CASE("the command line refuses an input that no cluster accepts, before it connects") {
  cluster c("bad_input_size", {.nodes = 1});
  const auto refusal = [&](std::vector<std::string> words, const std::string& input) {
    words.insert(words.end(), {"--endpoint", c.endpoint(0), "--timeout", "100ms"});
    return c.run(words, input).errors;
  };
  std::string operations = "\n";
  for (int i = 0; i < 20'000; ++i) operations += "get k\n";
  const std::string large(11'000'000, 'v');
  CHECK(refusal({"txn"}, operations).starts_with("quorumd: txn: line 16386: the transaction is too large"));
  CHECK(refusal({"txn"}, "\nput k " + large).starts_with("quorumd: txn: line 2: the transaction is too large"));
  CHECK(refusal({"put", "k", "-"}, large).starts_with("quorumd: put: the value is too large"));
  CHECK(refusal({"get", "k", "--user", "zoe"}, large).starts_with("quorumd: the password of 'zoe' is longer than"));
}

TEST_CASE("a message of the command line stays one line") {
  cluster c("bad_input_message", {.nodes = 1});
  c.start_all();
  c.wait_all_healthy();
  const std::string said = c.at(0, {"leader", "transfer", "a\nquorumd: b\x1b[2J"}).errors;
  CHECK_MESSAGE(said.find_first_of("\n\x1b") == said.size() - 1, said);
  const std::string missing = c.run({"import", "no\nfile"}).errors;
  CHECK_MESSAGE(missing.starts_with("quorumd: no\\x0afile: "), missing);
}

} // namespace bad_input_test
