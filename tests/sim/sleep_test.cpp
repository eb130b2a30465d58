#include "tests/sim/test_cluster.hpp"

#include <optional>
#include <string>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

/// The result of one read.
struct reader final : node::reply_sink {
  std::optional<std::string> value;
  void wrote(const node::reply_to&, const kv::result<kv::reply>&) override {}
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>& r) override {
    value = r && !r->kvs.empty() ? std::string(r->kvs.front().value) : std::string();
  }
  void failed(const node::reply_to&, node::request_errc, std::string_view) override { value = "failed"; }
  void flush() override {}
};

void read(test_cluster& w, node_id at, reader& to, std::chrono::milliseconds max_age) {
  std::vector<node::read_request> one(1);
  one[0].to = {&to, 0, 0, 1};
  one[0].deadline = one[0].leader_by = w.clock().at_owner(at.value(), w.clock().now() + 20s);
  one[0].max_age = max_age;
  one[0].range.key = "k";
  w.cluster().the_node(at).the_group().submit(one);
}

void put(test_cluster& w, std::string_view value) {
  w.add(kv::put{.key = "k", .value = value, .lease = {}});
  w.submit();
  REQUIRE(w.until([&] { return w.all_answered(); }, 10s));
}

} // namespace

// By the node's steady clock, no time has passed since it last asked the leader.
TEST_CASE("the maximum age of an answer includes the time that a machine slept") {
  reader first, second; // they outlive the nodes
  plan p;
  p.seed = 1;
  test_cluster w(p);
  const node_id who = w.follower();
  put(w, "old");
  read(w, who, first, 0ms);
  REQUIRE(w.until([&] { return first.value == "old"; }, 5s));

  w.cluster().sleep(who, 10s);
  w.go_on(1s);
  put(w, "new");
  for (std::uint64_t other = 1; other <= p.nodes; ++other) { // the node is asked before it hears from others
    w.cluster().network().block(other, who.value());
    w.cluster().network().block(who.value(), other);
  }
  REQUIRE(w.until([&] { return !w.cluster().paused(who); }, 20s));
  read(w, who, second, 2s);
  w.go_on(100ms);
  CHECK_FALSE(second.value);
  w.cluster().heal();
  REQUIRE(w.until([&] { return second.value.has_value(); }, 20s));
  CHECK(second.value == "new");
}

} // namespace quorumd::sim
