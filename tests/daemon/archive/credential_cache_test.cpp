#include "daemon/archive/stores/credentials/credential_cache.hpp"

#include "tests/coro/manual.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {
namespace {

using namespace std::chrono_literals;
using coro::test::words;

/// A cache whose origin needs a second for each answer. The ids of its credentials count its calls.
struct cache_rig : coro::test::manual {
  struct origin final : credential_source {
    explicit origin(cache_rig& r)
        : rig(r) {}
    coro::task<result<s3_credentials>> get() override {
      s3_credentials next{std::to_string(++rig.calls), "secret"};
      co_await rig.loop.timers().sleep_for(1s);
      if (rig.fails) co_return unavailable("down");
      if (rig.life) next.expires_ms = rig.clock.unix_ms() + *rig.life / 1ms;
      co_return next;
    }
    cache_rig& rig;
  };

  coro::task<void> tell_id() {
    const auto got = co_await cache.get();
    if (got) last = *got;
    said.push_back(got ? got->id : got.error().text);
  }
  void ask(coro::task_group& in) {
    on_loop([this, &in] { in.spawn(tell_id()); });
  }
  /// Takes the time of `pause`, and one second.
  words answer_after(coro::duration pause) {
    advance(pause);
    ask(tasks);
    advance(1s);
    return heard();
  }

  int calls = 0;
  bool fails = false;
  std::optional<coro::duration> life = 1h;
  s3_credentials last;
  store_clock clock{time};
  credential_cache cache{loop, clock, std::make_unique<origin>(*this)};
  coro::task_group tasks{loop};
};

TEST_CASE_FIXTURE(cache_rig, "credentials are renewed five minutes before they expire") {
  CHECK(answer_after(0s) == words{"1"});
  CHECK(answer_after(55min - 1s) == words{"1"});
  CHECK(answer_after(0s) == words{"2"});
}

TEST_CASE_FIXTURE(cache_rig, "credentials with a short life are renewed at its half") {
  life = 60s;
  CHECK(answer_after(0s) == words{"1"});
  CHECK(answer_after(29s) == words{"1"});
  CHECK(answer_after(0s) == words{"2"});
}

TEST_CASE_FIXTURE(cache_rig, "credentials without an end serve until the store refuses them") {
  life.reset();
  CHECK(answer_after(0s) == words{"1"});
  CHECK(answer_after(1000h) == words{"1"});
  const s3_credentials first = last;
  cache.refused(first);
  CHECK(answer_after(0s) == words{"2"});
  cache.refused(first); // a second request with the old ones
  CHECK(answer_after(0s) == words{"2"});
}

TEST_CASE_FIXTURE(cache_rig, "old credentials serve while renewals fail, until they expire") {
  CHECK(answer_after(0s) == words{"1"});
  fails = true;
  CHECK(answer_after(56min) == words{"1"});
  CHECK(answer_after(5s) == words{"1"});
  CHECK(calls == 2);
  CHECK(answer_after(5s) == words{"1"});
  CHECK(calls == 3);
  CHECK(answer_after(4min) == words{"down"});
  fails = false;
  CHECK(answer_after(0s) == words{"5"});
}

TEST_CASE_FIXTURE(cache_rig, "callers share one renewal, and wait for it only without valid credentials") {
  ask(tasks);
  ask(tasks);
  CHECK(answer_after(0s) == words{"1", "1", "1"});
  advance(56min);
  ask(tasks);
  CHECK(answer_after(0s) == words{"1", "2"});
}

TEST_CASE_FIXTURE(cache_rig, "a waiting caller takes over a renewal that was cancelled") {
  coro::task_group cancelled(loop);
  ask(cancelled);
  ask(cancelled);
  ask(tasks);
  on_loop([&] { cancelled.cancel(); });
  advance(1s);
  CHECK(heard() == words{"2"});
}

} // namespace
} // namespace quorumd::archive
