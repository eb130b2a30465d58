#include "tests/wire/http2/session_rig.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

using namespace quorumd::http2;
using namespace quorumd::http2::testing;

TEST_CASE("http2: a request and its answer, however the bytes are split") {
  const std::string all = std::string(preface) + bytes_of({frame_type::settings, 0, 0, setting(4, 100'000)}) +
                          bytes_of(request(1, ends_headers)) +
                          bytes_of({frame_type::data, flag_padded, 1, std::string("\2body\0\0", 7)}) +
                          bytes_of({frame_type::data, 0, 1, ""}) + bytes_of({frame_type::data, ends, 1, " more"});
  for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, all.size()}) {
    rig r;
    std::string rest = all.substr(preface.size());
    for (; !rest.empty(); rest.erase(0, piece)) REQUIRE(r.say(rest.substr(0, piece)));
    const heard& h = r.streams.at(1);
    CHECK(h.headers ==
          std::vector<std::pair<std::string, std::string>>{{":method", "POST"}, {":scheme", "http"}, {":path", "/"}});
    CHECK(h.body == "body more");
    CHECK(h.ended);
    r.s.begin_answer(1, {{":status", "200"}});
    add(r.s, 1, 10);
    CHECK(r.s.unsent() == 10);
    r.s.end(1, {{"grpc-status", "0"}});
    const auto sent = r.sent();
    REQUIRE(sent.size() == 4);
    CHECK(sent[0].type == frame_type::settings);
    CHECK(sent[0].flags == flag_ack);
    CHECK(sent[1].type == frame_type::headers);
    CHECK(sent[1].content == "\x88");
    CHECK(sent[1].flags == ends_headers);
    CHECK(sent[2].content == std::string(10, 'b'));
    CHECK(sent[2].flags == 0);
    CHECK(sent[3].flags == (ends | ends_headers));
    CHECK(h.left == 10);
    CHECK(h.closed);
    CHECK(r.s.unsent() == 0);
    CHECK_FALSE(r.s.wants_to_send());
  }
}

TEST_CASE("http2: the ends of an answer") {
  rig r;
  for (const std::int32_t id : {1, 3, 5, 7}) REQUIRE(r.say(request(id)));
  r.s.answer(1, {{":status", "200"}});
  r.s.begin_answer(3, {{":status", "200"}});
  add(r.s, 3, 1);
  r.s.end(3, {});
  r.s.begin_answer(5, {{":status", "200"}});
  r.s.begin_answer(7, {{":status", "200"}});
  r.s.end(7, {});
  auto sent = r.sent();
  REQUIRE(sent.size() == 5);
  CHECK(sent[0].flags == (ends | ends_headers));
  CHECK(sent[1].flags == ends_headers);
  CHECK(sent[2].flags == ends);
  CHECK(sent[3].flags == ends_headers);
  CHECK(sent[4].flags == (ends | ends_headers));
  r.s.end(5, {});
  sent = r.sent();
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].type == frame_type::data);
  CHECK(sent[0].flags == ends);
  CHECK(sent[0].content.empty());
  for (const auto& [id, h] : r.streams) CHECK(h.closed);
  // The answer ends before the request is complete. The rest of the request need not be sent, and is ignored.
  REQUIRE(r.say(request(9, ends_headers)));
  r.s.answer(9, {{":status", "200"}});
  CHECK(r.resets_for(9) == error_code::no_error);
  CHECK(r.say({frame_type::data, ends, 9, "late"}));
  CHECK(r.streams.at(9).body.empty());
}

TEST_CASE("http2: headers that exceed a frame") {
  rig r;
  REQUIRE(r.say(request(1)));
  r.s.answer(1, {{":status", "200"}, {"grpc-message", std::string(40'000, 'm')}});
  const auto sent = r.sent();
  REQUIRE(sent.size() == 3);
  CHECK(sent[0].type == frame_type::headers);
  CHECK(sent[0].flags == ends);
  CHECK(sent[1].type == frame_type::continuation);
  CHECK(sent[1].flags == 0);
  CHECK(sent[2].flags == ends_headers);
  // The same for received headers.
  const std::string all = block("\x40\1a\x7f\xa1\x1e" + std::string(4000, 'v'));
  REQUIRE(r.say({frame_type::headers, ends | flag_priority, 3, std::string(5, '\0') + all.substr(0, 2)}));
  REQUIRE(r.say({frame_type::continuation, 0, 3, all.substr(2, 3000)}));
  CHECK_FALSE(r.streams.contains(3));
  REQUIRE(r.say({frame_type::continuation, ends_headers, 3, all.substr(3002)}));
  CHECK(r.streams.at(3).headers.size() == 4);
  CHECK(r.streams.at(3).ended);
}

TEST_CASE("http2: repeated headers are not parsed again until their meaning changes") {
  rig r;
  const std::string told = block("\x40\1a\1b"); // stored in the table
  REQUIRE(r.say({frame_type::headers, ends | ends_headers, 1, told}));
  const frame again{frame_type::headers, ends | ends_headers, 3, block("\xbe")};
  REQUIRE(r.say(again));
  CHECK(r.same == 0);
  auto more = again;
  more.stream = 5;
  REQUIRE(r.say(more));
  CHECK(r.same == 1);
  CHECK(r.streams.at(5).headers == r.streams.at(3).headers);
  CHECK(r.streams.at(5).headers.back() == std::pair<std::string, std::string>{"a", "b"});
  REQUIRE(r.say({frame_type::headers, ends | ends_headers, 7, block("\x40\1c\1d")}));
  more.stream = 9;
  REQUIRE(r.say(more));
  CHECK(r.same == 1);
  CHECK(r.streams.at(9).headers.back() == std::pair<std::string, std::string>{"c", "d"});
}

TEST_CASE("http2: the length of a body is checked, also with repeated headers") {
  rig r;
  const frame f{frame_type::headers, ends_headers, 1,
                block("\x0f\x0d\1"
                      "2")}; // content-length: 2
  for (const std::int32_t id : {1, 3, 5}) {
    auto begin = f;
    begin.stream = id;
    REQUIRE(r.say(begin));
    REQUIRE(r.say({frame_type::data, ends, id, id == 5 ? "abc" : "ab"}));
  }
  CHECK(r.same == 2);
  CHECK(r.streams.at(3).ended);
  CHECK_FALSE(r.streams.at(5).ended);
  CHECK(r.resets_for(5) == error_code::protocol_error);
}

TEST_CASE("http2: the client's data respects the windows, which reopen as it arrives") {
  constexpr std::int64_t stream_window = 1 << 16;
  constexpr std::int64_t connection_window = 1 << 18;
  rig r;
  REQUIRE(r.say(request(1, ends_headers)));
  std::int64_t of_stream = stream_window;
  std::int64_t of_connection = connection_window;
  for (int i = 0; i < 100; ++i) {
    REQUIRE(r.say({frame_type::data, 0, 1, std::string(16'000, 'x')}));
    of_stream -= 16'000;
    of_connection -= 16'000;
    for (const frame& f : r.sent()) {
      REQUIRE(f.type == frame_type::window_update);
      (f.stream == 0 ? of_connection : of_stream) += load_be(rig::bytes(f), 4);
    }
    REQUIRE(of_stream > 16'000);
    REQUIRE(of_stream <= stream_window);
    REQUIRE(of_connection > 16'000);
    REQUIRE(of_connection <= connection_window);
  }
  CHECK(r.streams.at(1).body.size() == 1'600'000);
}

TEST_CASE("http2: a body is sent only as far as the other end accepts") {
  rig r;
  REQUIRE(r.say({frame_type::settings, 0, 0, setting(4, 1000)}));
  for (const std::int32_t id : {1, 3}) {
    REQUIRE(r.say(request(id)));
    r.s.begin_answer(id, {{":status", "200"}});
    add(r.s, id, 200'000);
    r.s.end(id, {{"grpc-status", "0"}});
  }
  auto sent = r.sent();
  CHECK(body_in(sent, 1).size() == 1000);
  CHECK(body_in(sent, 3).size() == 1000);
  CHECK_FALSE(r.s.wants_to_send());
  REQUIRE(r.say({frame_type::window_update, 0, 1, number(300'000)}));
  sent = r.sent();
  CHECK(body_in(sent, 1).size() == 65535 - 2000); // the connection's window
  REQUIRE(r.say({frame_type::window_update, 0, 3, number(100'000)}));
  CHECK(r.sent().empty());
  REQUIRE(r.say({frame_type::window_update, 0, 0, number(100'000)}));
  sent = r.sent();
  CHECK(body_in(sent, 1).size() + body_in(sent, 3).size() == 100'000);
  CHECK(body_in(sent, 1).size() < 60'000); // the streams take turns
  CHECK(body_in(sent, 3).size() < 60'000);
  // A window may become negative.
  REQUIRE(r.say({frame_type::settings, 0, 0, setting(4, 0)}));
  REQUIRE(r.say({frame_type::window_update, 0, 0, number(1'000'000)}));
  sent = r.sent();
  const std::size_t of_3 = 100'000 - body_in(sent, 3).size();
  REQUIRE(r.say({frame_type::settings, 0, 0, setting(4, 1'000'000)}));
  sent = r.sent();
  CHECK(r.s.unsent() == 0);
  CHECK(of_3 > 0);
  CHECK(r.streams.at(1).left == 200'000);
  CHECK(r.streams.at(3).left == 200'000);
  CHECK(r.streams.at(1).closed);
}

TEST_CASE("http2: streams that a setting gives a window continue in the order of their ids") {
  rig r({.streams_max = 20, .stream_window = 1 << 16, .connection_window = 1 << 18});
  REQUIRE(r.say({frame_type::settings, 0, 0, setting(4, 0)}));
  std::vector<std::int32_t> waiting;
  for (std::int32_t id = 1; id < 40; id += 2) {
    REQUIRE(r.say(request(id)));
    r.s.begin_answer(id, {{":status", "200"}});
    add(r.s, id, 10);
    waiting.push_back(id);
  }
  r.sent();
  REQUIRE(r.say({frame_type::settings, 0, 0, setting(4, 1000)}));
  std::vector<std::int32_t> continued;
  for (const frame& f : r.sent())
    if (f.type == frame_type::data) continued.push_back(f.stream);
  CHECK(continued == waiting);
}

TEST_CASE("http2: a stream is reset while it waits for a window") {
  rig r;
  REQUIRE(r.say({frame_type::window_update, 0, 0, number(10'000)}));
  for (const std::int32_t id : {1, 3, 5}) {
    REQUIRE(r.say(request(id)));
    REQUIRE(r.say({frame_type::window_update, 0, id, number(200'000)}));
    r.s.begin_answer(id, {{":status", "200"}});
    add(r.s, id, 100'000);
  }
  r.sent();
  REQUIRE(r.s.unsent() == 300'000 - 75'535);
  REQUIRE(r.say({frame_type::rst_stream, 0, 1, number(8)}));
  CHECK(r.streams.at(1).closed);
  r.s.reset(3, error_code::cancel);
  CHECK(r.resets_for(3) == error_code::cancel);
  CHECK(r.s.unsent() == 100'000 - r.streams.at(5).left);
  REQUIRE(r.say({frame_type::window_update, 0, 0, number(1'000'000)}));
  r.sent();
  CHECK(r.s.unsent() == 0);
}

TEST_CASE("http2: output comes in parts of about the requested size") {
  rig r;
  REQUIRE(r.say(request(1)));
  r.s.begin_answer(1, {{":status", "200"}});
  add(r.s, 1, 65'000);
  std::size_t bytes = 0;
  for (int i = 0; i < 4; ++i) {
    CHECK(r.s.wants_to_send());
    const std::size_t now = body_in(r.sent(1000), 1).size();
    CHECK(now <= frame_bytes_max);
    bytes += now;
  }
  CHECK(bytes == 65'000);
}

TEST_CASE("http2: either end announces its end") {
  rig r;
  REQUIRE(r.say(request(1)));
  r.s.go_away();
  const auto sent = r.sent();
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].type == frame_type::goaway);
  CHECK(load_be(rig::bytes(sent[0]), 4) == 1);
  REQUIRE(r.say(request(3)));
  CHECK_FALSE(r.streams.contains(3));
  CHECK_FALSE(r.s.ended());
  r.s.answer(1, {{":status", "200"}});
  CHECK(r.sent().size() == 1);
  CHECK(r.s.ended());
  CHECK_FALSE(r.s.failed());

  rig other;
  REQUIRE(other.say(request(1)));
  REQUIRE(other.say({frame_type::goaway, 0, 0, std::string(8, '\0')}));
  CHECK_FALSE(other.s.ended());
  other.s.answer(1, {{":status", "200"}});
  other.sent();
  CHECK(other.s.ended());
}

TEST_CASE("http2: a probe of gRPC for Go waits for a tick or a window of data, unless it is the first") {
  const frame probe{frame_type::ping, 0, 0, "\x02\x04\x10\x10\x09\x0e\x07\x07"};
  rig r;
  const auto answers = [&] {
    return std::ranges::count_if(r.sent(),
                                 [&](const frame& f) { return f.flags == flag_ack && f.content == probe.content; });
  };
  CHECK(r.say(probe));
  CHECK(answers() == 1);
  CHECK(r.say(probe));
  CHECK_FALSE(r.s.wants_to_send());

  SUBCASE("a tick") {
    CHECK(r.s.tick());
    CHECK(answers() == 1);
    CHECK_FALSE(r.s.tick());
    CHECK(r.say(probe));
    CHECK(answers() == 1);
  }
  SUBCASE("a window of data") {
    CHECK(r.say(request(1)));
    r.s.begin_answer(1, {{":status", "200"}});
    add(r.s, 1, window_at_first - 1);
    CHECK(answers() == 0);
    add(r.s, 1, 1);
    CHECK(answers() == 1);
  }
  SUBCASE("a keepalive does not wait") {
    CHECK(r.say({frame_type::ping, 0, 0, std::string(8, '\0')}));
    CHECK(r.sent().size() == 1);
  }
  SUBCASE("each of many probes is answered") {
    for (int i = 0; i != 9; ++i) CHECK(r.say(probe));
    CHECK(r.s.tick());
    CHECK(answers() == 10);
  }
}

TEST_CASE("http2: unknown frames and settings are ignored") {
  rig r;
  CHECK(r.say({static_cast<frame_type>(0x42), 0xff, 7, "whatever"}));
  CHECK(r.say({frame_type::settings, 0, 0, setting(0x4242, 1)}));
  CHECK(r.say({frame_type::priority, 0, 99, "short"}));
  r.sent();
  CHECK(r.say({frame_type::ping, flag_ack, 0, "12345678"}));
  CHECK_FALSE(r.s.wants_to_send());
  CHECK(r.say({frame_type::ping, 0, 0, "12345678"}));
  const auto sent = r.sent();
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].flags == flag_ack);
  CHECK(sent[0].content == "12345678");
}
