#include "tests/sim/timing/cluster_weather.hpp"

#include <algorithm>

namespace quorumd::sim {

cluster_weather::cluster_weather(scheduler& s, cluster& c, weather_options o)
    : clock_(s)
    , cluster_(c)
    , weather_(o, c.ids().size(), s.random().fork(4100)) {
  cluster_.network().set_weather(&weather_);
  for (const node_id id : cluster_.ids()) await_trouble(id, clock_.elapsed());
}

void cluster_weather::stop() {
  stopped_ = true;
  cluster_.network().set_weather(nullptr);
}

void cluster_weather::await_trouble(node_id id, coro::duration after) {
  const spell next = weather_.machine_trouble(id.value(), after);
  if (next.begin == coro::duration::max()) return;
  clock_.after(next.begin - clock_.elapsed(), [this, id, next] {
    if (stopped_) return;
    trouble(id, next.end - next.begin);
    await_trouble(id, next.end);
  });
}

void cluster_weather::trouble(node_id id, coro::duration length) {
  if (weather_.kind() == climate::starved) return cluster_.pause(id, length);
  if (weather_.kind() == climate::disk) return cluster_.slow_disk(id, length);
  // The leader and a majority stay, so every election is a false one.
  if (id != cluster_.leader() && std::ranges::all_of(cluster_.ids(), [&](node_id n) { return cluster_.up(n); }))
    cluster_.crash(id, false, length, "it is left behind");
}

} // namespace quorumd::sim
