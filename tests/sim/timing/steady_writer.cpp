#include "tests/sim/timing/steady_writer.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "tests/support/noise.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

steady_writer::steady_writer(scheduler& s, cluster& c, coro::duration interval, std::size_t value_bytes)
    : clock_(s)
    , cluster_(c)
    , interval_(interval)
    , value_bytes_(value_bytes)
    , acknowledged_at_(s.now()) {
  clock_.after(interval_, [this] { write(); });
}

void steady_writer::write() {
  clock_.after(interval_, [this] { write(); });
  std::vector<node_id> running = cluster_.ids();
  std::erase_if(running, [&](node_id id) { return !cluster_.up(id); });
  if (rests_ || running.empty()) return;
  const std::string key = "steady" + std::to_string(++asked_ % 200);
  const std::string value = testing::noise(value_bytes_, asked_); // snapshots would compress equal values away
  std::vector<node::write_request> one(1);
  one[0].to = {this, 0, 0, asked_};
  node::node& asked = cluster_.the_node(running[asked_ % running.size()]);
  one[0].deadline = clock_.now() + 5s;
  one[0].command = kv::encode_command(arena_, kv::put{.key = key, .value = value, .lease = {}});
  asked.the_group().submit(one);
}

void steady_writer::wrote(const node::reply_to&, const kv::result<kv::reply>&) {
  const coro::duration pause = clock_.now() - std::exchange(acknowledged_at_, clock_.now());
  longest_pause_ = std::max(longest_pause_, pause);
  if (pause > 250ms) stalled_ += pause;
}

coro::duration steady_writer::take_longest_pause() {
  return std::max(std::exchange(longest_pause_, {}), silence());
}

} // namespace quorumd::sim
