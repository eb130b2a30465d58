#include "wire/inbound_window.hpp"

#include "tests/coro/manual.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

namespace inbound_window_test {

using namespace quorumd;

namespace {

coro::task<void> read_on(std::shared_ptr<wire::inbound_window> w, coro::test::manual* on) {
  while (w->full()) co_await w->wait();
  on->said.emplace_back("reads");
}

/// A stream's reader, and the consumers' holds on its data.
struct stream_reader {
  coro::test::manual on;
  coro::task_group tasks{on.loop};
  std::shared_ptr<wire::inbound_window> window = std::make_shared<wire::inbound_window>(on.loop, 100);
  std::vector<wire::inbound_hold> handed_on;

  ~stream_reader() {
    handed_on.clear();
    on.on_loop([this] { tasks.cancel(); });
  }
  void hand_on(std::size_t bytes) { handed_on.push_back(window->hold(bytes)); }
  /// The consumer finishes with the last message.
  coro::test::words take_one() {
    handed_on.pop_back();
    on.drain();
    return on.heard();
  }
  coro::test::words read() {
    on.on_loop([this] { tasks.spawn(read_on(window, &on)); });
    return on.heard();
  }
};

const coro::test::words reads{"reads"};
const coro::test::words nothing;

} // namespace

TEST_CASE("a stream is read while its window has room") {
  stream_reader r;
  r.hand_on(100);
  CHECK(r.read() == reads);
  r.hand_on(1);
  CHECK(r.read() == nothing);
  CHECK(r.take_one() == reads);
}

// The reader is woken for room, not for the first message that is finished.
TEST_CASE("a reader continues although the first finished message leaves no room yet") {
  stream_reader r;
  for (int i = 0; i < 3; ++i) r.hand_on(80);
  CHECK(r.read() == nothing);
  CHECK(r.take_one() == nothing); // 160 remain
  CHECK(r.take_one() == reads);
}

TEST_CASE("a reader waits again if the room was used at once") {
  stream_reader r;
  r.hand_on(101);
  CHECK(r.read() == nothing);
  r.handed_on.pop_back(); // wakes the reader
  r.hand_on(101);
  r.on.drain();
  CHECK(r.on.heard() == nothing);
  CHECK(r.take_one() == reads);
}

} // namespace inbound_window_test
