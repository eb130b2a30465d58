#include "tests/sim/standby/tenant_move.hpp"

#include "tests/sim/usage/channel.hpp"

#include "standby.pb.h"

#include <algorithm>
#include <string>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* moving_keyspace = "moving";

added_cluster::shape draw_second_cluster(prng& random) {
  return {.first_host = client_host::host + 1,
          .nodes = random.below(3) == 0 ? 1U : 3U,
          .fault_pause_most = random.pick(std::array<coro::duration, 3>{2s, 6s, 20s})};
}

std::array<place, 2> in_order(const place& a, const place& b, bool is_kept) {
  return {is_kept ? a : b, is_kept ? b : a};
}

/// A checkpoint must name a point in its source's past. Otherwise the next compaction makes the source look restored.
/// No term announces a timeline of HotStuff, so there the checkpoint may be a heartbeat late.
std::string check_timeline(const kv::store& standby, const place& source) {
  replicator::Checkpoint known;
  if (source.nodes.the_plan().charter || standby.standby().is_copying() ||
      !known.ParseFromString(standby.standby().head().report.checkpoint))
    return {};
  const kv::history_point point{kv::timeline_id(known.timeline()), standby.current()};
  for (const node_id id : source.nodes.ids()) {
    const kv::store* const s = source.store_at(id);
    if (s == nullptr || s->standby().is_active() || s->current() < point.at) continue;
    if (s->timelines().trace(point, s->current()).is == kv::ancestry::verdict::forked)
      return "a standby's checkpoint names a timeline that ended before revision " + std::to_string(point.at.value());
  }
  return {};
}

} // namespace

tenant_move::tenant_move(client_host& h, fault_script& script)
    : host_(h)
    , added_(main_, draw_second_cluster(random_), script)
    , places_(in_order({main_, moving_keyspace}, {added_.nodes(), {}}, begins_in_main_)) {
  added_.nodes().forget_history(); // the usual model of `default` knows no standby
  for (std::uint64_t n = 0; n != 3; ++n) clients_.emplace_back(h, places_, answers_, random_.fork(n));
}

void tenant_move::start(coro::time_point until) {
  added_.start();
  host_.spawn([&] { return begin(until); });
  host_.clock().at(until, [this] {
    operator_.set_style(move_operator::style::idle);
    added_.heal();
  });
}

coro::task<void> tenant_move::begin(coro::time_point until) {
  client::keyspace_request r{.name = moving_keyspace, .settings = {.open = true}};
  for (bool exists = false; !exists;) {
    co_await host_.loop().timers().sleep_for(100ms);
    r.action = random_.coin() ? client::keyspace_action::create : client::keyspace_action::show;
    client::client& c = host_.open("", admin_endpoint_of(random_.pick(main_.with_data())));
    const client::call_result answer = co_await c.call(r, host_.clock().now() + call_timeout(main_.the_plan()));
    co_await host_.close(&c);
    exists = answer && !std::get<client::keyspaces_reply>(answer->reply.body).rows.empty();
  }
  for (moving_client& c : clients_) host_.tasks().spawn(c.work(until));
  co_await host_.loop().timers().sleep_for(random_.between(1ms, coro::duration(2s)));
  if (host_.clock().now() < until) operator_.set_style(move_operator::style::careless);
}

void tenant_move::after_step() {
  added_.after_step();
  const node_id ran(host_.clock().last_owner());
  for (const place& p : places_) {
    const plan& of = p.nodes.the_plan();
    if (ran.value() < of.first_host || ran.value() >= of.first_host + of.nodes + of.spares) continue;
    const kv::store* const s = p.store_at(ran);
    if (s == nullptr) continue;
    host_.complain("a tenant that moves", stores_.look(ran, *s));
    if (s->standby().is_active() && std::exchange(checkpoints_seen_[ran], s->current()) != s->current())
      host_.complain("a tenant that moves", check_timeline(*s, &p == places_.data() ? places_[1] : places_[0]));
  }
}

bool tenant_move::expect(const std::function<bool()>& condition, const std::string& otherwise) {
  if (host_.until(condition, 30s + 100 * call_timeout(main_.the_plan()))) return true;
  host_.complain("a tenant that moves", otherwise);
  return false;
}

bool tenant_move::expect_write(const std::string& when) {
  host_.spawn([this] { return clients_.front().write_once(); });
  return host_.finish("a moving tenant's write " + when);
}

/// A standby that lags may still get the leases that the missing revisions name.
bool tenant_move::have_leases_ended() const {
  std::array<revision, 2> newest{};
  for (std::size_t i = 0; i != newest.size(); ++i)
    for (const node_id id : places_[i].nodes.with_data())
      if (const kv::store* const s = places_[i].store_at(id)) {
        if (s->leases().size() != 0) return false;
        newest[i] = std::max(newest[i], s->current());
      }
  return newest[0] == newest[1];
}

bool tenant_move::are_both_standbys() const {
  return std::ranges::all_of(places_, [](const place& p) {
    return std::ranges::any_of(p.nodes.ids(), [&p](node_id id) {
      const kv::store* const s = p.store_at(id);
      return s != nullptr && s->standby().is_active();
    });
  });
}

/// The faults have left a promotion at any stage. A replicator alone, an abort or another promotion must end it.
void tenant_move::finish() {
  if (random_.below(3) == 0) {
    operator_.set_style(move_operator::style::follows);
    if (!expect([this] { return !are_both_standbys(); }, "both places stay standbys, although a replicator runs"))
      return;
  }
  if (random_.coin()) {
    operator_.set_style(move_operator::style::promotes);
    if (random_.below(4) != 0) host_.until([this] { return are_both_standbys(); }, 5s);
    operator_.set_style(move_operator::style::aborts);
    if (!expect([this] { return operator_.is_idle(); }, "an abort does not end") || !expect_write("after an abort"))
      return;
  }
  for (moving_client& c : clients_) host_.spawn([&] { return c.work(host_.clock().now() + 3s); });
  operator_.set_style(move_operator::style::promotes);
  const std::uint64_t goal = operator_.moves() + 2;
  if (!expect([&] { return operator_.moves() >= goal; }, "it does not move there and back")) return;
  operator_.set_style(move_operator::style::idle);
  if (!host_.finish("a moving tenant's client") || !expect_write("after a promotion")) return;
  host_.wait(moving_client::ttl_most);
  operator_.set_style(move_operator::style::follows);
  if (!expect([this] { return have_leases_ended(); }, "its leases do not end in both places")) return;
  operator_.set_style(move_operator::style::idle);
  host_.complain("a tenant that moves", answers_.check_reads());
}

void tenant_move::shut_down() {
  added_.stop_faults();
  added_.nodes().shut_down();
  operator_.shut_down();
}

} // namespace quorumd::sim
