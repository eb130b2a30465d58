#include "daemon/api/session/traffic_sketch.hpp"

#include <doctest/doctest.h>

namespace quorumd::api::traffic_sketch_test {
namespace {

/// Two seconds in which one client writes to many folders, and a hundred others read as much together.
traffic_sketch flooded_sketch() {
  std::vector<std::shared_ptr<client_profile>> clients;
  for (std::uint64_t id = 1; id <= 101; ++id)
    clients.push_back(
        std::make_shared<client_profile>(client::client_row{id, "h:" + std::to_string(id)}, kv::keyspace_id(), false));
  traffic_sketch sketch({});
  for (std::size_t n = 0; n != 20'000; ++n) {
    request_trace t;
    t.is_write = n % 2 == 0;
    t.key.assign(t.is_write ? "/jobs/" + std::to_string(n) + "/state" : "/config/mode");
    sketch.add({&t, &t}, clients[t.is_write ? 100 : n / 2 % 100], coro::time_point(std::chrono::microseconds(100 * n)));
  }
  return sketch;
}

TEST_CASE("traffic sketch: it finds a flood that spreads over folders, and sums up the quiet clients") {
  std::vector<request_sample> samples;
  flooded_sketch().append_to(samples, coro::time_point(std::chrono::seconds(2)));
  CHECK(samples.size() == traffic_sketch::samples_max);
  const client::clients_reply found = busiest_in(samples);
  REQUIRE(found.clients.size() == 2);
  REQUIRE(found.prefixes.size() == 2);
  for (const client::client_row& c : found.clients) {
    CHECK(c.address == (c.id == 0 ? "h" : "h:101"));
    CHECK(c.requests == doctest::Approx(5000).epsilon(0.2));
  }
  for (const client::prefix_row& p : found.prefixes)
    CHECK(p.prefix + p.client == (p.reads == 0 ? "/jobs/h:101" : "/config/h"));
}

TEST_CASE("traffic sketch: it forgets a flood that has ended") {
  std::vector<request_sample> samples;
  flooded_sketch().append_to(samples, coro::time_point(std::chrono::seconds(4)));
  CHECK(samples.empty());
}

} // namespace
} // namespace quorumd::api::traffic_sketch_test
