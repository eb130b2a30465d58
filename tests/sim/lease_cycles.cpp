#include "tests/sim/lease_cycles.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/group/group.hpp"

#include <utility>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace {
constexpr std::uint64_t first_lease = 1'000'000;
constexpr std::int64_t ttl_s = 3600;
} // namespace

lease_cycles::lease_cycles(scheduler& s, cluster& c, counters& n)
    : clock_(s)
    , cluster_(c)
    , counters_(n)
    , random_(s.random().fork(73))
    , lease_(first_lease) {}

void lease_cycles::start() {
  later();
}

void lease_cycles::later() {
  clock_.after(random_.between(coro::duration(5ms), coro::duration(60ms)), [this] {
    if (!stopped_) ask();
  });
}

void lease_cycles::ask() {
  const plan& p = cluster_.the_plan();
  std::vector<node_id> up = p.charter ? std::vector{p.charter->member_for(0)} : cluster_.ids();
  std::erase_if(up, [&](node_id id) { return !cluster_.up(id); });
  if (up.empty()) return later();
  asked_ = up[random_.below(up.size())];
  const lease_id id(lease_);
  const kv::command c = stands_ ? kv::command(kv::revoke_lease{id}) : kv::command(kv::grant_lease{id, ttl_s});
  if (stands_) cluster_.changes().revocation_asked(lease_);
  if (!stands_) cluster_.changes().leases().asked(lease_, std::chrono::seconds(ttl_s), clock_.now());
  const coro::time_point now = clock_.at_owner(asked_.value(), clock_.now());
  std::vector<node::write_request> batch(1);
  batch[0].to = {this, 0, ++generation_, lease_};
  batch[0].arrival = {.received = now, .handed = now};
  batch[0].deadline = now + 1s;
  batch[0].command = kv::encode_command(arena_, c, {}, p.direct_caller());
  batch[0].grows = false;
  batch[0].level = kv::needed_level(c, {});
  cluster_.the_node(asked_).the_group().submit(batch);
}

void lease_cycles::ended(bool done, bool unknown) {
  asked_ = {};
  ++generation_;
  if (unknown) {
    ++lease_;
    stands_ = again_ = false;
  } else if (done) {
    if (!stands_ && std::exchange(again_, true)) ++counters_[counter::leases_granted_again];
    stands_ = !stands_;
  }
  later();
}

void lease_cycles::wrote(const node::reply_to& to, const kv::result<kv::reply>& r) {
  if (to.generation != generation_) return;
  if (!r)
    cluster_.complain("lease " + std::to_string(lease_) + " cannot be " + (stands_ ? "revoked" : "granted again") +
                      ": " + r.error().message());
  ended(r.has_value(), false);
}

void lease_cycles::failed(const node::reply_to& to, node::request_errc why, std::string_view) {
  if (to.generation == generation_) ended(false, why == node::request_errc::unknown);
}

void lease_cycles::node_gone(node_id id) {
  if (asked_ == id) ended(false, true);
}

} // namespace quorumd::sim
