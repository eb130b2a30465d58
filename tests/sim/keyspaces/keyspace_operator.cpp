#include "tests/sim/keyspaces/keyspace_operator.hpp"

#include "daemon/node/state/snapshots/state_writer.hpp"
#include "tests/sim/keyspaces/keyspace_user.hpp"

#include <algorithm>

namespace quorumd::sim {

using namespace std::chrono_literals;
using client::keyspace_action;
using client::keyspace_state;

namespace {

/// A snapshot whose indexes are far above those of the run's log. It depends only on the keyspace.
std::vector<std::string> parts_for(const client::keyspace_row& row, keyspace_history& history) {
  kv::store s({});
  s.skip(log_index(1'000'000));
  const auto apply = [&s](const kv::command& c) { (void)s.apply(s.applied().next(), c).value(); };
  apply(kv::raise_level{kv::link_level});
  apply(kv::grant_lease{lease_id(1), 2});
  apply(kv::auth_command{kv::add_user{"alice", ""}});
  const std::string key = std::string(register_prefix) + "0";
  const std::string value = row.record.name + "#loaded" + std::to_string(row.id.value());
  apply(kv::put{.key = "leased", .value = value, .lease = lease_id(1)});
  apply(kv::put{.key = key, .value = value});
  (void)history.shown(key, s.current(), value);

  std::vector<std::string> parts;
  wire::byte_buffer block;
  for (node::state_blocks blocks(s, node::membership()); !blocks.done();) {
    blocks.next(block, 64);
    if (block.size() != 0) parts.emplace_back(reinterpret_cast<const char*>(block.bytes().data()), block.size());
  }
  return parts;
}

} // namespace

coro::task<keyspace_operator::rows> keyspace_operator::ask(client::keyspace_request r) {
  const plan& p = host_.nodes().the_plan();
  client::client& c = host_.open("", admin_endpoint_of(random_.pick(host_.nodes().with_data())));
  const client::call_result answer =
      co_await c.call(r, host_.clock().now() + 1s + 10 * p.log_worker.most + 30 * p.network.delay_most);
  co_await host_.close(&c);
  if (r.action != keyspace_action::list)
    host_.note("action " + std::to_string(static_cast<int>(r.action)) + " on " + r.name + ": " +
               (answer ? "done" : answer.error().message()));
  if (!answer) co_return std::nullopt;
  co_return std::get<client::keyspaces_reply>(answer->reply.body).rows;
}

void keyspace_operator::forget(const std::string& name) {
  keyspace_history& history = records_.history_of(known_.extract(name).mapped().id);
  if (!history.doomed) host_.complain(name, "it vanished without a deletion");
  history.deleted = host_.clock().now();
}

void keyspace_operator::learn(const client::keyspace_row& row) {
  const std::string& name = row.record.name;
  if (const auto before = known_.find(name); before != known_.end() && before->second.id != row.id) forget(name);
  if (records_.history_of(row.id).deleted != coro::time_point::max())
    host_.complain(name, "it returned after its deletion");
  known_[name] = row;
}

coro::task<bool> keyspace_operator::list() {
  const rows all = co_await ask(client::keyspace_request());
  if (!all) co_return false;
  auto missing = known_;
  for (const client::keyspace_row& row : *all) {
    learn(row);
    missing.erase(row.record.name);
  }
  for (const auto& [name, row] : missing) forget(name);
  co_return true;
}

coro::task<void> keyspace_operator::create(std::string name, bool loads) {
  const client::keyspace_request r{
      .action = loads ? keyspace_action::reserve : keyspace_action::create, .name = name, .settings = {.open = true}};
  const rows made = co_await ask(r);
  if (made && !made->empty()) learn(made->front());
}

coro::task<void> keyspace_operator::load(client::keyspace_row row) {
  const std::vector<std::string> parts = parts_for(row, records_.history_of(row.id));
  client::keyspace_request r{.action = keyspace_action::load, .name = row.record.name, .id = row.id};
  for (; row.record.state == keyspace_state::loading && r.part != parts.size(); ++r.part) {
    r.bytes = parts[r.part];
    const rows loaded = co_await ask(r);
    if (!loaded) co_return;
  }
  r.action = keyspace_action::finish;
  r.part = static_cast<std::uint32_t>(parts.size());
  r.bytes.clear();
  co_await ask(r);
  co_await ask(r);
}

coro::task<void> keyspace_operator::change(client::keyspace_row row) {
  client::keyspace_request r{
      .name = row.record.name, .id = row.id, .settings = row.record.settings, .before = row.record.settings};
  r.action = random_.coin() ? keyspace_action::remove : keyspace_action::update;
  r.settings.quota_bytes = client::keyspace_quota_least * random_.between(8, 200);
  if (r.action == keyspace_action::remove) records_.history_of(row.id).doomed = true;
  const rows changed = co_await ask(r);
  if (changed && r.action == keyspace_action::remove) forget(r.name);
}

coro::task<void> keyspace_operator::create_all() {
  for (std::uint64_t n = 1; n <= keyspaces_;) {
    const bool listed = co_await list();
    const auto found = known_.find(keyspace_name(n));
    if (!listed)
      co_await host_.loop().timers().sleep_for(50ms);
    else if (found == known_.end())
      co_await create(keyspace_name(n), random_.below(4) == 0);
    else if (found->second.record.state != keyspace_state::ready)
      co_await load(found->second);
    else
      ++n;
  }
}

coro::task<void> keyspace_operator::work(coro::time_point until) {
  while (host_.clock().now() < until) {
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), coro::duration(400ms)));
    co_await list();
    const std::string name = keyspace_name(draw_keyspace(random_, keyspaces_));
    const auto found = known_.find(name);
    if (found == known_.end())
      co_await create(name, random_.below(3) == 0);
    else if (found->second.record.state != keyspace_state::ready && random_.below(8) != 0)
      co_await load(found->second);
    else if (random_.below(3) == 0)
      co_await change(found->second);
  }
}

} // namespace quorumd::sim
