#include "coro/task_group.hpp"
#include "tests/coro/death.hpp"
#include "tests/coro/manual.hpp"

#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>
#include <doctest/doctest.h>

#include <memory>
#include <stdexcept>

namespace quorumd::coro::test {
namespace {

using namespace std::chrono_literals;

/// Reports its own destruction.
struct farewell {
  manual* m;
  std::string name;
  ~farewell() { m->said.push_back(name + " ended"); }
};

task<void> sleep(manual* m, duration d, std::string name) {
  const farewell f{m, name};
  co_await m->loop.timers().sleep_for(d);
  m->said.push_back(name + " slept");
}

task<void> fail(manual* m, duration d, std::string what) {
  if (d != 0ms) co_await m->loop.timers().sleep_for(d);
  throw std::runtime_error(what);
}

task<void> at_once(manual* m) {
  m->said.push_back("at once");
  co_return;
}

task<void> cancel_own(manual* m, task_group* g) {
  m->said.push_back("cancels");
  g->cancel();
  co_return;
}

task<void> spawner(manual* m, task_group* g) {
  co_await m->loop.timers().sleep_for(1ms);
  g->spawn(sleep(m, 1ms, "child"));
}

task<void> join(manual* m, task_group* g) {
  try {
    co_await g->join();
    m->said.push_back("joined");
  } catch (const boost::system::system_error& error) {
    CHECK(error.code() == boost::asio::error::operation_aborted);
    m->said.push_back("joined and aborted");
  } catch (const std::runtime_error& error) {
    m->said.push_back(std::string("joined: ") + error.what());
  }
}

task<void> sleep_then_join(manual* m, task_group* g) {
  try {
    co_await m->loop.timers().sleep_for(1h);
  } catch (const boost::system::system_error&) {
    m->said.push_back("told to go");
  }
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  g->cancel();
  co_await g->join();
  m->said.push_back("joined");
}

// join() returns once the last task has ended, and at once without tasks.
TEST_CASE("join waits for every task") {
  manual m;
  task_group g(m.loop);
  task_group owner(m.loop);
  m.on_loop([&] {
    owner.spawn(join(&m, &g));
    g.spawn(sleep(&m, 10ms, "a"));
    g.spawn(sleep(&m, 20ms, "b"));
  });
  CHECK(m.heard() == words{"joined"});
  m.on_loop([&] { owner.spawn(join(&m, &g)); });
  m.advance(10ms);
  CHECK(m.heard() == words{"a slept", "a ended"});
  CHECK(g.alive() == 1);
  m.advance(10ms);
  CHECK(m.heard() == words{"b slept", "b ended", "joined"});
}

// Tasks that never wait, and tasks that another task spawns, belong to the group too.
TEST_CASE("tasks that end at once and tasks of tasks") {
  manual m;
  task_group g(m.loop);
  task_group owner(m.loop);
  m.on_loop([&] {
    g.spawn(at_once(&m));
    g.spawn(spawner(&m, &g));
    CHECK(g.alive() == 2);
    owner.spawn(join(&m, &g));
  });
  CHECK(m.heard() == words{"at once"});
  m.advance(1ms);
  CHECK(g.alive() == 1);
  m.advance(1ms);
  CHECK(m.heard() == words{"child slept", "child ended", "joined"});
}

// A cancellation is a normal end, so join() does not throw.
TEST_CASE("cancel then join") {
  manual m;
  task_group g(m.loop);
  task_group owner(m.loop);
  m.on_loop([&] {
    g.spawn(sleep(&m, 1h, "a"));
    g.spawn(sleep(&m, 2h, "b"));
    owner.spawn(join(&m, &g));
    g.cancel();
    g.cancel();
    m.said.push_back("cancel returned");
  });
  CHECK(g.cancelled());
  CHECK(m.heard() == words{"cancel returned", "a ended", "b ended", "joined"});
}

// A task that is spawned after the cancellation ends at its first wait.
TEST_CASE("spawn after cancel") {
  manual m;
  task_group g(m.loop);
  m.on_loop([&] {
    g.cancel();
    g.spawn(sleep(&m, 1h, "late"));
  });
  CHECK(m.heard() == words{"late ended"});
  CHECK(g.alive() == 0);
}

// When one task throws, the others are cancelled. join() throws the exception after all have ended.
TEST_CASE("an exception cancels the siblings and leaves join") {
  manual m;
  task_group g(m.loop);
  task_group owner(m.loop);
  m.on_loop([&] {
    g.spawn(sleep(&m, 1h, "sibling"));
    g.spawn(fail(&m, 10ms, "first"));
    g.spawn(fail(&m, 10ms, "second"));
    owner.spawn(join(&m, &g));
  });
  m.advance(10ms);
  CHECK(m.heard() == words{"sibling ended", "joined: first"});
  CHECK(g.cancelled());
  m.on_loop([&] { owner.spawn(join(&m, &g)); });
  CHECK(m.heard() == words{"joined"});
}

// A task that throws before its first wait has the same effect.
TEST_CASE("an exception at once") {
  manual m;
  task_group g(m.loop);
  task_group owner(m.loop);
  m.on_loop([&] {
    g.spawn(fail(&m, 0ms, "at once"));
    g.spawn(sleep(&m, 1h, "sibling"));
    owner.spawn(join(&m, &g));
  });
  CHECK(m.heard() == words{"sibling ended", "joined: at once"});
}

// The task ends normally, and no exception reaches the loop.
TEST_CASE("a task cancels its own group before it ever waits") {
  manual m;
  task_group g(m.loop);
  task_group owner(m.loop);
  m.on_loop([&] {
    g.spawn(sleep(&m, 1h, "sibling"));
    g.spawn(cancel_own(&m, &g));
    owner.spawn(join(&m, &g));
  });
  CHECK(m.heard() == words{"cancels", "sibling ended", "joined"});
}

// When the joining coroutine is cancelled, the tasks are cancelled too, and join() still waits for them.
TEST_CASE("a cancelled join cancels the tasks") {
  manual m;
  task_group owner(m.loop);
  {
    task_group g(m.loop);
    m.on_loop([&] {
      g.spawn(sleep(&m, 1h, "a"));
      owner.spawn(join(&m, &g));
    });
    m.on_loop([&] { owner.cancel(); });
    CHECK(g.alive() == 0);
  }
  CHECK(m.heard() == words{"a ended", "joined and aborted"});
}

// An owner that was cancelled first switches off throw_if_cancelled, and then joins as usual.
TEST_CASE("an owner that was cancelled can still join") {
  manual m;
  task_group owner(m.loop);
  task_group g(m.loop);
  m.on_loop([&] {
    g.spawn(sleep(&m, 1h, "a"));
    owner.spawn(sleep_then_join(&m, &g));
  });
  m.on_loop([&] { owner.cancel(); });
  CHECK(m.heard() == words{"told to go", "a ended", "joined"});
  CHECK(owner.alive() == 0);
}

// Otherwise its tasks would refer to destroyed objects. The message contains the number of tasks.
TEST_CASE("a group destroyed with a task alive aborts") {
  manual m;
  const std::string words = last_words([&] {
    auto g = std::make_unique<task_group>(m.loop);
    m.on_loop([&] { g->spawn(sleep(&m, 1h, "a")); });
    g.reset();
  });
  CHECK(words.contains("a task group of loop 'manual' ended with 1 tasks alive"));
}

} // namespace
} // namespace quorumd::coro::test
