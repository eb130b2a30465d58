#include "tests/sim/two_hosts.hpp"
#include "wire/transport.hpp"

#include <doctest/doctest.h>

#include <string>

namespace crossing_dials_test {

using namespace quorumd;
using namespace quorumd::sim;
using namespace std::chrono_literals;

namespace {

/// One of two members, which records the changes of its stream.
class dialing_member final : wire::peer_handler, wire::peer_observer {
 public:
  dialing_member(std::uint64_t id, prng random)
      : random_(random) {
    wire::local_identity& self = options_.self;
    self.cluster = cluster_id(77);
    self.cluster_name = "demo";
    self.id = node_id(id);
    self.name = "n" + std::to_string(id);
    self.incarnation = incarnation(id);
    self.boot = boot_id(id);
    self.members = {{node_id(1), "n1", "n1:1"}, {node_id(2), "n2", "n2:1"}};
    options_.listen = {self.name, 1};
    options_.election_timeout = 300ms;
  }

  /// `delay` and `length` are simulated time.
  coro::task<void> run(coro::loop* l, coro::network* net, coro::duration delay, coro::duration length) {
    co_await l->timers().sleep_for(delay);
    wire::transport t(*l, *net, random_, options_, *this, *this);
    CHECK(t.start());
    co_await l->timers().sleep_for(length);
    co_await t.stop();
  }
  [[nodiscard]] const std::string& changes() const { return changes_; }

 private:
  void on_peer_up(node_id, const wire::peer_info&) override { changes_ += "up;"; }
  void on_peer_down(node_id, const std::string& reason) override { changes_ += reason + ";"; }
  void on_handshake_refused(node_id, const std::string&, const std::string& why) override { changes_ += why + ";"; }
  void on_peer_messages(node_id, std::vector<wire::peer_message>&, wire::inbound_hold) override {}
  void on_peer_writable(node_id, bool) override {}
  std::optional<std::string> check_incarnation(node_id, incarnation, log_index) override { return std::nullopt; }

  sim_entropy random_;
  wire::transport_options options_;
  std::string changes_;
};

} // namespace

// Forwarded writes get an unknown outcome when their stream ends.
TEST_CASE("members that dial each other keep their first stream") {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    CAPTURE(seed);
    prng random(seed);
    two_hosts h(seed, {.slow_per_mille = 500});
    dialing_member left(1, random.fork(1));
    dialing_member right(2, random.fork(2));
    h.spawn_left(left.run(h.left.get(), h.left_net.get(), random.between(0ms, 60ms), 2s));
    h.spawn_right(right.run(h.right.get(), h.right_net.get(), random.between(0ms, 60ms), 2s));
    h.run(1s);
    CHECK(left.changes() == "up;");
    CHECK(right.changes() == "up;");
    h.run(2s);
  }
}

} // namespace crossing_dials_test
