#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/timing/weather.hpp"

namespace quorumd::sim {

/// Exposes a cluster to weather: its lines, and its machines. Must live until the cluster is shut down.
class cluster_weather {
 public:
  cluster_weather(scheduler& s, cluster& c, weather_options o);
  cluster_weather(const cluster_weather&) = delete;
  cluster_weather& operator=(const cluster_weather&) = delete;

  void stop();

 private:
  void await_trouble(node_id id, coro::duration after);
  void trouble(node_id id, coro::duration length);

  scheduler& clock_;
  cluster& cluster_;
  weather weather_;
  bool stopped_ = false;
};

} // namespace quorumd::sim
