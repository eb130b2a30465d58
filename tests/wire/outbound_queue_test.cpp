#include "tests/support/sample.hpp"
#include "wire/outbound_queue.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace outbound_queue_test {

using namespace quorumd;
using namespace quorumd::wire;
using namespace quorumd::testing;

namespace {

constexpr std::size_t small = 128; // bytes of a frame

/// Queues a frame of that size whose content is the letter.
void put(outbound_queue& q, traffic t, char letter, std::size_t bytes = small) {
  q.push(t, [&](byte_buffer& out) {
    std::byte* at = out.prepare(bytes);
    write_frame_header(at, bytes - frame_header_bytes);
    std::fill(at + frame_header_bytes, at + bytes, static_cast<std::byte>(letter));
    out.commit(bytes);
  });
}

/// The letters of all frames in the bytes.
std::string letters(std::span<const std::byte> bytes) {
  std::string text;
  while (!bytes.empty()) {
    text += static_cast<char>(bytes[frame_header_bytes]);
    bytes = bytes.subspan(frame_bytes(bytes));
  }
  return text;
}

/// Returns the next block and marks it as written.
std::vector<std::byte> write_block(outbound_queue& q) {
  const auto block = q.next();
  std::vector<std::byte> bytes(block.begin(), block.end());
  q.written(bytes.size());
  return bytes;
}

/// Assembles frames that arrive in pieces.
struct receiver {
  std::vector<std::byte> begun;

  /// The letters of the frames that are complete now.
  std::string take(std::span<const std::byte> bytes) {
    std::string text;
    while (!bytes.empty()) {
      const auto frame = bytes.first(frame_bytes(bytes));
      bytes = bytes.subspan(frame.size());
      if (frame[frame_header_bytes] != std::byte(0)) {
        text += letters(frame);
        continue;
      }
      frame_reader source(peer_frame_max);
      chunk_arena arena;
      std::vector<peer_message> none;
      feed(source, frame, frame.size(), [&](const decoded<std::span<const std::byte>>& f) {
        const auto is = decode_peer(*f, source, arena, none);
        const auto piece = std::get<frame_piece>(*is).bytes;
        begun.insert(begun.end(), piece.begin(), piece.end());
      });
      if (begun.size() < frame_header_bytes || begun.size() < frame_bytes(begun)) continue;
      text += letters(begun); // would show if pieces of two frames were mixed
      begun.clear();
    }
    return text;
  }
};

/// Writes the next block and returns its letters.
std::string write_next(outbound_queue& q) {
  const std::string text = letters(q.next());
  q.written(q.next().size());
  return text;
}

} // namespace

// Frames of all classes that waited leave in one write, the most urgent first.
TEST_CASE("small frames of all classes leave together, control first") {
  outbound_queue q;
  CHECK(q.next().empty());
  put(q, traffic::bulk, 'b');
  put(q, traffic::log, 'l');
  put(q, traffic::control, 'c');
  put(q, traffic::log, 'm');
  put(q, traffic::control, 'd');
  CHECK(write_next(q) == "cdlmb");
  CHECK(q.empty());
}

// Only the rest of a partly written frame may precede a control frame.
TEST_CASE("control waits only for the frame that is being written") {
  outbound_queue q({.block_bytes = 3 * small, .coalesce_bytes = 0});
  for (const char letter : std::string("lmnop")) put(q, traffic::log, letter);
  CHECK(q.next().size() == 3 * small);
  CHECK_FALSE(q.mid_frame());
  q.written(small + small / 2);
  CHECK(q.mid_frame());
  CHECK(q.next().size() == small + small / 2);
  put(q, traffic::control, 'c');
  CHECK(q.next().size() == small / 2);
  q.written(small / 2);
  CHECK_FALSE(q.mid_frame());
  CHECK(write_next(q) == "c");
  CHECK(q.next().size() == 3 * small);
  q.push(group_id(1), raft::heartbeat{.term = term(2)}); // encoded when it leaves
  CHECK(frame_bytes(q.next()) != small);
  q.written(q.next().size());
  CHECK(write_next(q) == "nop");
  CHECK(q.empty());
}

// A frame that exceeds a block is sent alone and whole.
TEST_CASE("a large frame is a block of its own") {
  outbound_queue q({.block_bytes = 2 * small, .coalesce_bytes = 0});
  put(q, traffic::log, 'L', 10 * small);
  put(q, traffic::log, 'm');
  CHECK(q.next().size() == 10 * small);
  CHECK(write_next(q) == "L");
  CHECK(write_next(q) == "m");
}

// A frame that would delay control too long is split.
TEST_CASE("only control frames go between the pieces of a large frame") {
  for (const traffic t : {traffic::log, traffic::bulk}) {
    outbound_queue q;
    q.set_ahead(2 * small);
    put(q, t, 'L', 5 * small);
    receiver r;
    const auto cut = q.next();
    CHECK(cut.size() > (t == traffic::log ? 5 : 2) * small);
    const std::size_t piece = frame_bytes(cut);
    CHECK(piece < 3 * small);
    std::vector<std::byte> begun(cut.begin(), cut.begin() + 10);
    q.written(begun.size());
    put(q, traffic::log, 'm');
    put(q, traffic::bulk, 'b');
    put(q, traffic::control, 'c');
    const auto rest = q.next();
    CHECK(rest.size() == piece - begun.size());
    begun.insert(begun.end(), rest.begin(), rest.end());
    q.written(rest.size());
    CHECK(r.take(begun).empty());
    CHECK(r.take(write_block(q)) == "c");
    std::string others;
    while (!q.empty()) others += r.take(write_block(q));
    CHECK(others == "Lmb");
  }
}

// A block of small frames must not include a large frame that follows them.
TEST_CASE("a large frame after small ones is split too") {
  for (const traffic t : {traffic::log, traffic::bulk}) {
    outbound_queue q;
    q.set_ahead(2 * small);
    put(q, t, 'l');
    put(q, t, 'L', 5 * small);
    put(q, t, 'm');
    receiver r;
    std::string got = r.take(write_block(q));
    CHECK(got == "l");
    while (!q.empty()) {
      const auto block = q.next();
      CHECK(frame_bytes(block) < 3 * small);
      got += r.take(write_block(q));
    }
    CHECK(got == "lLm");
  }
}

// All frames of one write delay a control frame that is queued later.
TEST_CASE("on a slow line only a few frames leave together") {
  outbound_queue q;
  put(q, traffic::log, 'l');
  put(q, traffic::control, 'c');
  put(q, traffic::bulk, 'b');
  q.set_ahead(2 * small);
  CHECK(write_next(q) == "c");
  CHECK(write_next(q) == "lb");
}

// Bulk frames are sent if nothing else waits. Under a steady load of log, one is sent for each credit.
TEST_CASE("bulk frames use credits and never starve") {
  outbound_queue q({.block_bytes = 2 * small, .coalesce_bytes = 0, .bulk_credit_bytes = 4 * small});
  put(q, traffic::bulk, 'a');
  CHECK(write_next(q) == "a");
  for (const char letter : std::string("bcd")) put(q, traffic::bulk, letter);
  std::string order;
  for (int i = 0; i < 9; ++i) {
    put(q, traffic::log, 'l');
    put(q, traffic::log, 'l');
    order += write_next(q);
  }
  CHECK(order == "llllbllllclllld"); // one bulk frame for every four of log
  while (!q.empty()) write_next(q);
}

// The latest heartbeat of a group replaces earlier ones, and the heartbeats of all groups share a frame.
TEST_CASE("heartbeats merge") {
  outbound_queue q;
  for (std::uint64_t round = 1; round <= 5; ++round)
    for (std::uint64_t group = 3; group >= 1; --group)
      q.push(group_id(group), raft::heartbeat{.term = term(2), .commit = log_index(round), .round = round});
  q.push(group_id(1), raft::heartbeat_response{.term = term(2), .round = 4});
  q.push(group_id(1), raft::heartbeat_response{.term = term(2), .round = 6});
  q.push(group_id(1),
         raft::heartbeat_response{.term = term(2), .round = 0}); // the answer to a message from an older term
  CHECK_FALSE(q.empty());
  const auto bytes = q.next();
  frame_reader reader(peer_frame_max);
  chunk_arena arena;
  std::vector<peer_message> out;
  int frames = 0;
  feed(reader, bytes, bytes.size(), [&](const decoded<std::span<const std::byte>>& f) {
    ++frames;
    REQUIRE(decode_peer(*f, reader, arena, out).has_value());
  });
  CHECK(frames == 2);
  REQUIRE(out.size() == 4);
  for (std::uint64_t group = 1; group <= 3; ++group) {
    const auto& m = std::get<raft_message>(out[group - 1]);
    CHECK(m.group == group_id(group));
    CHECK(std::get<raft::heartbeat>(m.body).round == 5);
  }
  CHECK(std::get<raft::heartbeat_response>(std::get<raft_message>(out[3]).body).round == 6);
}

TEST_CASE("a notice that replaces a heartbeat asks for the answer") {
  for (const auto& [first, second] : {std::pair(false, true), std::pair(true, false), std::pair(true, true)}) {
    outbound_queue q;
    q.push(group_id(1), raft::heartbeat{.term = term(2), .commit = log_index(1), .is_notice = first});
    q.push(group_id(1), raft::heartbeat{.term = term(2), .commit = log_index(2), .is_notice = second});
    const auto bytes = q.next();
    frame_reader reader(peer_frame_max);
    chunk_arena arena;
    std::vector<peer_message> out;
    feed(reader, bytes, bytes.size(), [&](const decoded<std::span<const std::byte>>& f) {
      REQUIRE(decode_peer(*f, reader, arena, out).has_value());
    });
    REQUIRE(out.size() == 1);
    const auto& beat = std::get<raft::heartbeat>(std::get<raft_message>(out[0]).body);
    CHECK(beat.commit == log_index(2));
    CHECK(beat.is_notice == (first && second));
  }
}

// The queue is full at its limit and has room again at half of it. No frame is lost.
TEST_CASE("a full queue requests a pause and drops nothing") {
  outbound_queue q({.pause_bytes = 8 * small, .bytes_max = 16 * small, .block_bytes = small});
  for (int i = 0; i < 7; ++i) put(q, traffic::log, 'l');
  CHECK_FALSE(q.full());
  put(q, traffic::log, 'l');
  CHECK(q.full());
  std::size_t written = 0;
  for (; q.full(); ++written) write_next(q);
  CHECK(written == 4);
  for (int i = 0; i < 12; ++i) put(q, traffic::log, 'm');
  CHECK_FALSE(q.over_limit());
  put(q, traffic::control, 'c');
  CHECK(q.over_limit());
  std::string rest;
  while (!q.empty()) rest += write_next(q);
  CHECK(rest == "c"
                "llll"
                "mmmmmmmmmmmm");
}

// Frames arrive whole, and each class in order, whatever is queued and however writes are split.
TEST_CASE("any interleaving keeps frames whole and classes in order") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    sampler s(seed);
    outbound_queue q(
        {.block_bytes = 8 * (1 + s.below(200)), .coalesce_bytes = s.below(2000), .bulk_credit_bytes = 4096});
    std::string sent[traffic_classes];
    std::vector<std::byte> wire;
    for (int step = 0; step < 400; ++step) {
      if (s.coin()) {
        const std::size_t t = s.below(traffic_classes);
        const char letter = static_cast<char>(((t + 1) << 5) + s.below(31));
        put(q, static_cast<traffic>(t), letter, 16 + 8 * s.below(s.below(5) == 0 ? 200 : 10));
        sent[t] += letter;
      } else {
        if (s.below(4) == 0) q.set_ahead(1 + s.below(1000));
        const auto block = q.next();
        const std::size_t n = s.below(block.size() + 1);
        wire.insert(wire.end(), block.begin(), block.begin() + static_cast<std::ptrdiff_t>(n));
        q.written(n);
      }
    }
    while (!q.empty()) {
      const auto block = q.next();
      wire.insert(wire.end(), block.begin(), block.end());
      q.written(block.size());
    }
    std::string got[traffic_classes];
    for (const char letter : receiver().take(wire)) got[(static_cast<std::size_t>(letter) >> 5) - 1] += letter;
    for (std::size_t t = 0; t < traffic_classes; ++t) CHECK(got[t] == sent[t]);
  }
}

} // namespace outbound_queue_test
