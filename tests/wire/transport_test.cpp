#include "tests/wire/transport_rig.hpp"
#include "wire/line_pace.hpp"
#include "wire/send_window.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstring>
#include <thread>

using namespace quorumd;
using namespace quorumd::wire;
using namespace quorumd::wire::test;

namespace {

/// The greeting of a member, for a raw peer.
hello greeting_of(std::uint64_t id, std::uint64_t to, std::uint64_t boot = 0) {
  return make_hello(identity(id, boot), node_id(to));
}

/// An append with one entry of that size. Its commit index is the number.
raft_message append_numbered(std::uint64_t number, std::size_t bytes) {
  const std::vector<std::byte> payload(bytes);
  raft::append_request m{
      .term = term(1), .prev_index = {}, .prev_term = {}, .commit = log_index(number), .round = 0, .entries = {}};
  m.entries.push_back(entry::make(group_id(1), term(1), log_index(1), entry_kind::command, payload));
  return {group_id(1), m};
}

} // namespace

// Every kind of message arrives, from the transport's loop and from others.
TEST_CASE("two transports exchange messages") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  w.net.set("n1", 0); // only n1 dials, so there is only one stream
  rig_node b(w.loop, w.net, options_for(2));
  REQUIRE(a.seen.saw("up n2"));
  REQUIRE(b.seen.saw("up n1"));

  sampler s(1);
  std::vector<std::string> sent;
  for (std::size_t kind = 0; kind < 6; ++kind) {
    const peer_message m = s.message_of(kind);
    a.wire->send(n2, m);
    sent.push_back("n1 " + dump(m));
    REQUIRE(b.seen.received(sent.size()));
  }
  CHECK(b.seen.messages() == sent);

  on(w.loop, [&] {
    std::vector<raft::outgoing> batch;
    for (int i = 0; i < 50; ++i)
      batch.push_back({n1, raft::append_response{.term = term(3), .accepted = true, .match = log_index(10)}});
    b.wire->send(group_id(4), batch);
    CHECK(batch.empty());
  });
  REQUIRE(a.seen.received(50));
  CHECK(on(w.loop, [&] { return b.wire->counters()[0].writes; }) < 40); // for 50 messages
  CHECK(on(w.loop, [&] { return a.wire->info(n2)->client_address; }) == "127.0.0.1:2379");
  CHECK_FALSE(a.wire->connected(n3));
}

// Both nodes dial at the same time, many times. Each time one stream remains, and it carries messages in both
// directions.
TEST_CASE("a pair of nodes ends up with one stream") {
  world w;
  for (int round = 0; round < 10; ++round) {
    rig_node a(w.loop, w.net, options_for(1));
    rig_node b(w.loop, w.net, options_for(2));
    for (int i = 0; i < 20; ++i) { // until a request and its answer arrive without a loss
      a.wire->send(n2, status_query{.id = 7, .group = group_id(1)});
      b.wire->send(n1, status_query{.id = 8, .group = group_id(1)});
      REQUIRE(a.seen.saw("up n2"));
      REQUIRE(b.seen.saw("up n1"));
      on(w.loop, [] {});
    }
    // On the loop, no event comes between two counts.
    CHECK(on(w.loop, [&] { return a.seen.count("up n2") - a.seen.count("down n2"); }) <= 1);
    CHECK(on(w.loop, [&] { return b.seen.count("up n1") - b.seen.count("down n1"); }) <= 1);
    CHECK(a.seen.count("up n2") <= 3);
    CHECK(b.seen.count("up n1") <= 3);
  }
}

// The transport opens a new stream, and messages pass again.
TEST_CASE("a lost stream is dialed again") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  w.net.set("n1", 0); // only n1 dials, so there is only one stream
  rig_node b(w.loop, w.net, options_for(2));
  REQUIRE(a.seen.saw("up n2"));
  REQUIRE(b.seen.saw("up n1"));
  const std::size_t ups = a.seen.count("up n2");
  on(w.loop, [&] { a.wire->disconnect(n2, "the test says so"); });
  REQUIRE(a.seen.saw("down n2: the test says so"));
  REQUIRE(a.seen.saw("up n2", ups));
  a.wire->send(n2, status_query{.id = 1, .group = group_id(1)});
  CHECK(b.seen.received(1));
}

// A node announces its stop. After a restart under the same name it is accepted again.
TEST_CASE("a stopping node says goodbye, and its next boot is accepted") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  w.net.set("n1", 0); // only n1 dials, so there is only one stream
  {
    transport_options o = options_for(2);
    o.flush_timeout = std::chrono::seconds(10);
    rig_node b(w.loop, w.net, std::move(o));
    REQUIRE(a.seen.saw("up n2 boot 202"));
    REQUIRE(b.seen.saw("up n1"));
    // The message is queued before the stop, so it still arrives.
    on(w.loop, [&] { b.wire->send(n1, status_query{.id = 5, .group = group_id(1)}); });
  }
  REQUIRE(a.seen.saw("down n2: the other end closed it: n2 is stopping"));
  REQUIRE(a.seen.received(1));
  rig_node again(w.loop, w.net, options_for(2, 999));
  REQUIRE(a.seen.saw("up n2 boot 999"));
}

// After a restart, a member need not wait until its old half-open stream times out.
TEST_CASE("a newer boot replaces the old stream at once") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  raw_peer old(a.port());
  old.say_hello(greeting_of(2, 1, 500));
  REQUIRE(old.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2 boot 500"));
  raw_peer fresh(a.port());
  fresh.say_hello(greeting_of(2, 1, 501));
  REQUIRE(fresh.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2 boot 501"));
  CHECK(a.seen.count("replaced n2: the member restarted") == 1);
  CHECK(a.seen.count("down n2: the member restarted") == 1);
  CHECK(old.hear_goodbye() == "the member restarted");
}

// If there are two streams between the same boots, the one that the smaller id dialed stays. Here it came first, and
// the other end is told.
TEST_CASE("the stream of the smaller id stays") {
  world w;
  raw_listener listener;
  w.net.set("n2", listener.port());
  rig_node a(w.loop, w.net, options_for(1));
  const auto dialed = listener.accept();
  REQUIRE(dialed->hear_hello().has_value());
  dialed->say_hello(greeting_of(2, 1));
  REQUIRE(a.seen.saw("up n2"));
  raw_peer second(a.port());
  second.say_hello(greeting_of(2, 1));
  CHECK(second.hear_goodbye() == "another stream between the two nodes is in use");
  CHECK(a.seen.count("down n2") == 0);
}

// Here that stream's greeting hangs. The greater id's first dial still succeeds, and is replaced in the end.
TEST_CASE("the stream of the smaller id replaces the other") {
  world w;
  raw_listener listener;
  w.net.set("n2", listener.port());
  transport_options o = options_for(1);
  o.election_timeout = std::chrono::minutes(1);
  rig_node a(w.loop, w.net, o);
  const auto dialed = listener.accept();
  REQUIRE(dialed->hear_hello().has_value());
  raw_peer second(a.port());
  second.say_hello(greeting_of(2, 1));
  REQUIRE(second.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2"));
  dialed->say_hello(greeting_of(2, 1));
  REQUIRE(a.seen.saw("up n2", 1));
  CHECK(second.hear_goodbye() == "another stream of the pair took its place");
  CHECK(a.seen.count("replaced n2") == 1);
  CHECK(a.seen.count("ended n2") == 0); // an operator need not look into this
}

TEST_CASE("a greeting that waited does not replace the stream of a later boot") {
  stepped_world w;
  raw_listener listener;
  w.net.set("n2", listener.port());
  transport_options o = options_for(1);
  o.election_timeout = std::chrono::minutes(1);
  rig_node a(w.loop, w.net, o);
  const auto dialed = listener.accept();
  REQUIRE(dialed->hear_hello().has_value());
  raw_peer old(a.port());
  old.say_hello(greeting_of(2, 1, 500));
  w.pass(std::chrono::milliseconds(50));
  dialed->say_hello(greeting_of(2, 1, 501));
  REQUIRE(a.seen.saw("up n2 boot 501"));
  w.pass(std::chrono::milliseconds(50));
  CHECK(old.hear_goodbye() == "another stream between the two nodes is in use");
  CHECK(a.seen.count("down n2") == 0);
}

TEST_CASE("a failed greeting names the URL that was dialed") {
  world w;
  raw_listener listener;
  w.net.set("second", listener.port());
  transport_options o = options_for(1);
  o.self.members[1].urls = "http://n2:1,http://second:1";
  rig_node a(w.loop, w.net, o);
  REQUIRE(listener.accept()->hear_hello().has_value());
  CHECK(a.seen.saw("dial failed n2 second:1"));
}

// Nodes with different member lists refuse each other, and both report the difference.
TEST_CASE("a mismatch is reported on both sides") {
  world w;
  transport_options other = options_for(2);
  other.self.members[2].address = "elsewhere:1";
  rig_node a(w.loop, w.net, options_for(1));
  rig_node b(w.loop, w.net, std::move(other));
  CHECK(a.seen.saw("refused n2: the member lists differ: member n3: n3:1 here, elsewhere:1 there"));
  CHECK(a.seen.saw("refused by n2: the member lists differ: member n3: elsewhere:1 here, n3:1 there"));
  CHECK(b.seen.saw("refused n1: the member lists differ: member n3: elsewhere:1 here, n3:1 there"));
  CHECK(b.seen.saw("refused by n1: the member lists differ: member n3: n3:1 here, elsewhere:1 there"));
  CHECK(a.seen.count("up") == 0);
}

// A member with another data directory than the recorded one is refused, with the reason that the node gives.
TEST_CASE("another incarnation is refused") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  a.seen.refuse_incarnation(incarnation(102));
  raw_peer wiped(a.port());
  wiped.say_hello(greeting_of(2, 1));
  CHECK(wiped.hear_goodbye() == "n2 has another data directory than before");
  CHECK(a.seen.saw("refused n2: n2 has another data directory than before"));
}

// A connection without a valid greeting is closed and reported. Other streams are not affected.
TEST_CASE("garbage and silence instead of a greeting") {
  stepped_world w;
  transport_options o = options_for(1);
  o.handshake_timeout = std::chrono::milliseconds(30);
  o.heartbeat = std::chrono::milliseconds(50);
  o.handshakes_max = 3;
  rig_node a(w.loop, w.net, std::move(o));
  raw_peer member(a.port());
  member.say_hello(greeting_of(2, 1));
  REQUIRE(a.seen.saw("up n2"));

  raw_peer http(a.port());
  byte_buffer words;
  words.append(std::as_bytes(std::span(std::string_view("GET / HTTP/1.1\r\n"))));
  http.say(words);
  CHECK(a.seen.saw("refused n0: this looks like HTTP"));
  CHECK(http.hear_text().contains("\r\nServer: quorumd\r\n"));

  raw_peer silent(a.port());
  w.pass(std::chrono::milliseconds(200));
  CHECK(silent.hear().empty());
  CHECK(a.seen.saw("refused n0: no greeting within the time limit"));
  CHECK(a.seen.count("down n2") == 0);
}

// A new connection replaces the oldest one that never sent a greeting.
TEST_CASE("silent strangers keep no member out") {
  world w;
  transport_options o = options_for(1);
  o.handshakes_max = 3;
  rig_node a(w.loop, w.net, std::move(o));
  std::vector<std::unique_ptr<raw_peer>> silent;
  for (int i = 0; i < 8; ++i) silent.push_back(std::make_unique<raw_peer>(a.port()));
  CHECK(silent.front()->hear().empty());
  raw_peer member(a.port());
  member.say_hello(greeting_of(2, 1));
  REQUIRE(a.seen.saw("up n2"));
}

// An invalid frame closes only its own stream, with a reason.
TEST_CASE("a bad frame closes only its stream") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  raw_peer good(a.port());
  good.say_hello(greeting_of(3, 1));
  raw_peer bad(a.port());
  bad.say_hello(greeting_of(2, 1));
  REQUIRE(bad.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2"));
  REQUIRE(a.seen.saw("up n3"));
  byte_buffer frames;
  encode_peer(frames, status_query{.id = 4, .group = group_id(1)}); // complete, so it arrives
  encode_peer(frames, raft_message{group_id(1), raft::timeout_now{.term = term(number_max + 1)}});
  bad.say(frames);
  CHECK(a.seen.saw("bad frame n2: a term, index or revision is out of range"));
  CHECK(a.seen.saw("down n2: a bad frame: a term, index"));
  CHECK(bad.hear_goodbye().starts_with("a bad frame: a term, index"));
  CHECK(a.seen.received(1));
  CHECK(a.seen.count("down n3") == 0);
}

// A damaged length announces more bytes than follow. The transport must not swallow later frames for long.
TEST_CASE("a frame that never ends closes its stream") {
  world w;
  transport_options o = options_for(1);
  o.heartbeat = std::chrono::seconds(1); // so that silence is noticed later
  o.frame_time_max = std::chrono::milliseconds(100);
  rig_node a(w.loop, w.net, std::move(o));
  raw_peer bad(a.port());
  bad.say_hello(greeting_of(2, 1));
  REQUIRE(bad.hear_hello().has_value());
  byte_buffer frames;
  encode_probe_reply(frames);
  std::vector<std::byte> bytes(frames.bytes().begin(), frames.bytes().end());
  bytes[6] ^= std::byte{4}; // part of the length
  byte_buffer broken;
  broken.append(bytes);
  bad.say(broken);
  bad.say(frames);
  CHECK(a.seen.saw("down n2: a bad frame: it did not arrive completely in time"));
}

// The first part of a frame may arrive with the greeting. The frame then has as much time as any other.
TEST_CASE("a frame that begins with the greeting may end later") {
  stepped_world w;
  transport_options o = options_for(1);
  o.heartbeat = std::chrono::milliseconds(20);
  rig_node a(w.loop, w.net, std::move(o));
  raw_peer slow(a.port());
  byte_buffer frame;
  encode_peer(frame, status_query{.id = 4, .group = group_id(1)});
  byte_buffer first;
  encode_hello(first, greeting_of(2, 1));
  first.append(frame.bytes().first(20));
  slow.say(first);
  REQUIRE(slow.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2"));
  w.pass(std::chrono::milliseconds(90));
  REQUIRE_FALSE(slow.hear().empty()); // the transport watches the stream and sends a probe
  byte_buffer rest;
  rest.append(frame.bytes().subspan(20));
  slow.say(rest);
  CHECK(a.seen.received(1));
  CHECK(a.seen.count("down n2") == 0);
}

// Large messages are split, and arrive complete.
TEST_CASE("a large message arrives in pieces") {
  world w;
  const std::size_t large = std::size_t{300} * 1024;
  rig_node a(w.loop, w.net, options_for(1));
  {
    raw_peer other(a.port());
    other.say_hello(greeting_of(2, 1, 1));
    REQUIRE(other.hear_hello().has_value());
    REQUIRE(a.seen.saw("up n2 boot 1"));
    a.wire->send(n2, append_numbered(1, large));
    CHECK(other.hear().size() < 2 * line_pace::first_bytes);
  }
  w.net.set("n1", 0);
  rig_node b(w.loop, w.net, options_for(3));
  REQUIRE(a.seen.saw("up n3"));
  std::vector<std::string> sent;
  for (std::uint64_t number = 1; number <= 20; ++number) {
    const peer_message m = append_numbered(number, number % 2 == 0 ? large : 100);
    a.wire->send(n3, m);
    sent.push_back("n1 " + dump(m));
  }
  REQUIRE(b.seen.received(sent.size()));
  CHECK(b.seen.messages() == sent);
}

TEST_CASE("data waits for the send window, and control does not") {
  world w;
  transport_options o = options_for(1);
  o.bounds_delay = true;
  o.heartbeat = std::chrono::seconds(10);
  rig_node a(w.loop, w.net, o);
  raw_peer other(a.port());
  other.say_hello(greeting_of(2, 1, 1));
  REQUIRE(other.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2"));
  const std::size_t large = std::size_t{300} * 1024;
  a.wire->send(n2, append_numbered(1, large));
  std::size_t heard = 0;
  const auto say_and_hear = [&](void (*encode)(byte_buffer&)) {
    byte_buffer frame;
    encode(frame);
    other.say(frame);
    const std::size_t size = other.hear().size();
    REQUIRE(size != 0);
    heard += size;
  };
  for (int i = 0; i < 100; ++i) say_and_hear(encode_probe);
  CHECK(heard < 2 * send_window::least_bytes);
  while (heard < large) say_and_hear(encode_probe_reply);
}

// Pieces of an invalid frame close the stream.
TEST_CASE("a bad frame in pieces closes its stream") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  const auto say_in_pieces = [&](std::uint64_t id, const byte_buffer& frame) {
    raw_peer bad(a.port());
    bad.say_hello(greeting_of(id, 1));
    REQUIRE(bad.hear_hello().has_value());
    byte_buffer frames;
    encode_piece(frames, frame.bytes().first(5));
    encode_probe_reply(frames);
    encode_piece(frames, frame.bytes().subspan(5));
    bad.say(frames);
    return bad.hear_goodbye();
  };
  byte_buffer piece;
  encode_piece(piece, std::as_bytes(std::span("piece")));
  CHECK(say_in_pieces(2, piece).starts_with("a bad frame: a piece of a piece"));
  byte_buffer message;
  encode_peer(message, raft_message{group_id(1), raft::timeout_now{.term = term(number_max + 1)}});
  CHECK(say_in_pieces(3, message).starts_with("a bad frame: a term, index"));
  byte_buffer huge;
  write_frame_header(huge.prepare(frame_header_bytes), 2 * peer_frame_max);
  huge.commit(frame_header_bytes);
  CHECK(say_in_pieces(2, huge).starts_with("a bad frame: the frame announces"));
}

// A member does not read. Its queue grows to the limit and requests a pause. Nothing is lost.
TEST_CASE("a stalled peer causes a pause, and the queue stops growing") {
  world w;
  transport_options o = options_for(1);
  o.queue_pause_bytes = std::size_t{1024} * 1024;
  rig_node a(w.loop, w.net, std::move(o));
  raw_peer stalled(a.port());
  stalled.say_hello(greeting_of(2, 1));
  REQUIRE(stalled.hear_hello().has_value());
  REQUIRE(a.seen.saw("up n2"));
  const std::size_t each = line_pace::least_bytes * 3 / 4; // a larger frame may arrive in pieces
  std::uint64_t sent = 0;
  while (a.wire->writable(n2) && sent < 100000) {
    ++sent;
    on(w.loop, [&] { a.wire->send(n2, append_numbered(sent, each)); });
  }
  REQUIRE(a.seen.saw("full n2"));
  CHECK(sent < 100000);
  CHECK(on(w.loop, [&] { return a.wire->counters()[0].queued_bytes; }) < std::size_t{1024} * 1024 + 2 * each);
  for (std::uint64_t number = 1; number <= sent; ++number) {
    const std::vector<std::byte> frame = stalled.hear();
    REQUIRE(frame.size() > each);
    frame_reader source(peer_frame_max);
    chunk_arena arena;
    std::vector<peer_message> out;
    std::vector<std::byte> whole(frame_header_bytes + frame.size());
    write_frame_header(whole.data(), frame.size());
    std::copy(frame.begin(), frame.end(), whole.begin() + frame_header_bytes);
    feed(source, whole, whole.size(), [&](const decoded<std::span<const std::byte>>& f) {
      REQUIRE(decode_peer(*f, source, arena, out).has_value());
    });
    REQUIRE(out.size() == 1);
    CHECK(std::get<raft::append_request>(std::get<raft_message>(out[0]).body).commit == log_index(number));
  }
  CHECK(a.seen.saw("writable n2"));
  CHECK(a.seen.count("down n2") == 0);
}

// Senders that respect the pause never reach the hard limit. Above it, the stream is closed with the reason.
TEST_CASE("a queue above its hard limit closes the stream") {
  world w;
  transport_options o = options_for(1);
  o.queue_pause_bytes = std::size_t{1024} * 1024;
  o.queue_bytes_max = std::size_t{2048} * 1024;
  rig_node a(w.loop, w.net, std::move(o));
  raw_peer stalled(a.port());
  stalled.say_hello(greeting_of(2, 1));
  REQUIRE(a.seen.saw("up n2"));
  const peer_message m = append_numbered(1, std::size_t{256} * 1024);
  for (int i = 0; i < 2000 && a.wire->connected(n2); ++i) a.wire->send(n2, m), on(w.loop, [] {});
  CHECK(a.seen.saw("down n2: more than 2097152 bytes wait to be written"));
}

// The consumer is slower than the stream. It holds a limited amount, and the rest waits in the socket. The stream stays
// open, however long that takes, and continues later.
TEST_CASE("unfinished messages are limited") {
  stepped_world w;
  transport_options o = options_for(1);
  o.heartbeat = std::chrono::milliseconds(20);
  o.inbound_bytes_max = std::size_t{1} << 20;
  rig_node a(w.loop, w.net, std::move(o));
  a.seen.hold(true);
  raw_peer busy(a.port());
  busy.say_hello(greeting_of(2, 1));
  REQUIRE(a.seen.saw("up n2"));
  constexpr std::size_t count = 80;
  std::thread sends([&] {
    const peer_message m = append_numbered(1, std::size_t{256} * 1024);
    for (std::size_t i = 0; i < count; ++i) {
      byte_buffer frame;
      encode_peer(frame, m);
      busy.say(frame);
    }
  });
  CHECK(a.seen.received(4));
  w.pass(std::chrono::milliseconds(300));
  CHECK(a.seen.messages().size() <= 12); // the limit, and the data of one turn
  CHECK(a.seen.count("down n2") == 0);
  a.seen.hold(false);
  CHECK(a.seen.received(count));
  sends.join();
  CHECK(a.seen.count("down n2") == 0);
}

// A silent stream is probed. If the member answers, the stream stays; otherwise it is closed.
TEST_CASE("silence is probed, then ends the stream") {
  stepped_world w;
  transport_options o = options_for(1);
  o.heartbeat = std::chrono::milliseconds(20);
  rig_node a(w.loop, w.net, std::move(o));
  raw_peer dumb(a.port());
  dumb.say_hello(greeting_of(2, 1));
  REQUIRE(dumb.hear_hello().has_value());
  byte_buffer probe;
  encode_probe(probe);
  byte_buffer answer;
  encode_probe_reply(answer);
  constexpr auto silence = std::chrono::milliseconds(90); // the probe comes after 60 ms, and the end after 120 ms

  for (int i = 0; i < 5; ++i) { // the member answers, so the stream stays
    w.pass(silence);
    const std::vector<std::byte> frame = dumb.hear();
    REQUIRE(std::ranges::equal(frame, content(probe)));
    dumb.say(answer);
  }
  CHECK(a.seen.count("down n2") == 0);
  w.pass(2 * silence);
  REQUIRE(std::ranges::equal(dumb.hear(), content(probe)));
  CHECK(a.seen.saw("down n2: silent for"));
  CHECK(dumb.hear_goodbye().starts_with("silent for"));
}

TEST_CASE("a probe is answered") {
  world w;
  rig_node a(w.loop, w.net, options_for(1));
  raw_peer member(a.port());
  member.say_hello(greeting_of(2, 1));
  REQUIRE(member.hear_hello().has_value());
  byte_buffer probe;
  encode_probe(probe);
  member.say(probe);
  byte_buffer answer;
  encode_probe_reply(answer);
  CHECK(std::ranges::equal(member.hear(), content(answer)));
}
