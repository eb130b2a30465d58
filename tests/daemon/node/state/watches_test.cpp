#include "daemon/node/state/watches.hpp"

#include "tests/daemon/node/node_world.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace quorumd::node::test::watches_test {
namespace {

using namespace std::chrono_literals;

struct watcher final : watch_client {
  std::vector<std::string> heard;

  [[nodiscard]] bool has_room(std::uint64_t, std::size_t) override { return true; }
  void deliver(const kv::delivery&, std::span<const std::uint64_t>) override {}
  void cancelled(std::uint64_t, revision) override {}
  void time_came(coro::time_point) override { heard.emplace_back("time"); }
  void leader_lost() override { heard.emplace_back("leader lost"); }
  void state_lost() override { heard.emplace_back("state lost"); }
  void rights_lost() override {}
};

} // namespace

TEST_CASE("watches: a client is woken once, at the last time that it asked for") {
  state_world w;
  watches all(w.state.watches());
  watcher c;
  all.add(c);
  CHECK(all.due() == coro::time_point::max());
  all.wake_at(c, w.time.now() + 5ms);
  all.wake_at(c, w.time.now() + 10ms);
  CHECK(all.due() == w.time.now() + 10ms);
  w.time.advance(9ms);
  CHECK(all.serve(w.loop, false, 1ms));
  CHECK(c.heard.empty());
  w.time.advance(1ms);
  CHECK(all.serve(w.loop, false, 1ms));
  CHECK(all.serve(w.loop, false, 1ms));
  CHECK(c.heard == std::vector<std::string>{"time"});
  all.forget(c);
}

TEST_CASE("watches: only clients that need a leader hear that there is none") {
  state_world w;
  watches all(w.state.watches());
  watcher needs;
  watcher other;
  all.add(needs);
  all.add(other);
  all.need_leader(needs);
  CHECK(all.serve(w.loop, true, 1ms));
  CHECK(all.serve(w.loop, true, 1ms));
  CHECK(needs.heard == std::vector<std::string>{"leader lost"});
  CHECK(other.heard.empty());
  all.forget(needs);
  all.state_lost();
  CHECK(needs.heard.size() == 1);
  CHECK(other.heard == std::vector<std::string>{"state lost"});
  all.forget(other);
}

} // namespace quorumd::node::test::watches_test
