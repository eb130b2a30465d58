#include "daemon/client/guard/claim.hpp"

#include "tests/daemon/client/beside_node.hpp"

#include <doctest/doctest.h>

namespace quorumd::client {
namespace {

using failure = claim_failure::kind;

bool never() {
  return false;
}

void ignore_holder(const std::optional<claim_holder>&) {}

coro::task<claim::outcome> try_to_hold(context* c, claim* mine) {
  const claim::outcome entered = co_await mine->enter();
  if (entered) co_return entered;
  co_return co_await mine->wait(c->loop.now(), ignore_holder);
}

coro::task<void> takes_turns(context* c) {
  claim first(*c, "job", "host1", std::chrono::seconds(60), never);
  claim second(*c, "job", "host2", std::chrono::seconds(60), never);
  const claim::outcome won = co_await try_to_hold(c, &first);
  CHECK_FALSE(won);
  CHECK(first.limit().terminate_at < first.limit().kill_at);
  CHECK(first.limit().kill_at < uptime() + std::chrono::seconds(60));

  const claim_failure refused = (co_await try_to_hold(c, &second)).value_or(claim_failure());
  CHECK(refused.what == failure::held);
  CHECK(refused.holder.value_or(claim_holder()).value == "host1");

  co_await first.announce_release();
  co_await first.leave();
  const claim::outcome followed = co_await second.wait(coro::time_point::max(), ignore_holder);
  CHECK_FALSE(followed);
  CHECK(second.fence() > first.fence());
  co_await second.leave();
}

coro::task<void> loses_its_key(context* c) {
  claim first(*c, "job", "", std::chrono::seconds(60), never);
  claim second(*c, "job", "", std::chrono::seconds(60), never);
  co_await try_to_hold(c, &first);
  co_await try_to_hold(c, &second);

  const coro::time_point before = c->loop.now();
  co_await testing::apply(c, kv::delete_range{.key = first.key()});
  const claim::outcome ended = co_await first.hold();
  CHECK(ended.value_or(claim_failure()).what == failure::lost);
  const claim::outcome followed = co_await second.wait(coro::time_point::max(), ignore_holder);
  CHECK_FALSE(followed);
  CHECK(c->loop.now() - before >= takeover_pause);
  co_await first.leave();
  co_await second.leave();
}

coro::task<void> meets_a_key_without_lease(context* c) {
  co_await testing::apply(c, kv::put{.key = "job/694d77aa9e38260f", .value = ""});
  claim mine(*c, "job", "", std::chrono::seconds(60), never);
  co_await mine.enter();
  const claim_failure refused = (co_await mine.wait(coro::time_point::max(), ignore_holder)).value_or(claim_failure());
  CHECK(refused.what == failure::blocked);
  CHECK(refused.holder.value_or(claim_holder()).key == "job/694d77aa9e38260f");
  co_await mine.leave();
}

} // namespace

TEST_CASE("a claim names the holder, and follows it with a higher fencing token") {
  testing::beside_node().run(takes_turns);
}

TEST_CASE("a claim whose key is deleted is lost, and the next one gives its processes time to end") {
  testing::beside_node().run(loses_its_key);
}

TEST_CASE("a claim does not wait for ever behind a key without a lease") {
  testing::beside_node().run(meets_a_key_without_lease);
}

} // namespace quorumd::client
