#include "tests/sim/quota_filler.hpp"

#include "daemon/node/state/store_quota.hpp"

#include <string>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

void quota_filler::start(coro::time_point until) {
  for (int n = 0; n != 2; ++n) host_.spawn([&] { return fill(until); });
}

coro::task<client::call_result> quota_filler::send(kv::command c) {
  co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), coro::duration(100ms)));
  client::client& by = host_.open("", admin_endpoint_of(random_.pick(cluster_.with_data())));
  client::call_result answer =
      co_await by.call(std::move(c), host_.clock().now() + cluster_.the_plan().load.deadline_most + 2s);
  co_await host_.close(&by);
  co_return answer;
}

coro::task<void> quota_filler::fill(coro::time_point until) {
  const std::string value(65'536, 'q');
  while (host_.clock().now() < until) {
    const std::string key = "quota/" + std::to_string(++keys_);
    const client::call_result answer = co_await send(kv::put{.key = key, .value = value});
    if (answer || !answer.error().message().contains("quota")) continue;
    ++cluster_.counts()[counter::quota_refusals];
    if (!keys_have_filled_ && !cluster_.the_plan().charter)
      cluster_.complain("a put is refused although the keys fit: " + answer.error().message());
    co_await host_.loop().timers().sleep_for(500ms);
  }
  for (bool is_deleted = false; !is_deleted;) {
    const client::call_result answer = co_await send(kv::delete_range{.key = "quota/", .range_end = "quota0"});
    is_deleted = answer.has_value();
  }
}

/// Writes that were in flight when the store became full still count.
void quota_filler::applied(node_id id, const kv::store& store) {
  keys_have_filled_ = keys_have_filled_ || node::quota_use_of(store).without_history().is_full();
  if (store.stored_bytes() > small_quota_bytes * 3 / 2)
    cluster_.complain(name_of(id) + " stores " + std::to_string(store.stored_bytes()) + " bytes, far above its quota");
}

} // namespace quorumd::sim
