#include "tests/sim/standby/moving_client.hpp"

#include "daemon/kv/key_ranges.hpp"
#include "tests/sim/usage/channel.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t moving_registers = 5;

std::string moving_register(std::uint64_t n) {
  return std::string(register_prefix) + std::to_string(n);
}

} // namespace

moving_client::moving_client(client_host& h, std::span<const place, 2> places, keyspace_history& history, prng p)
    : host_(h)
    , places_(places)
    , history_(history)
    , random_(p)
    , think_most_(random_.pick(std::array<coro::duration, 3>{40ms, 200ms, 1s})) {}

coro::task<void> moving_client::work(coro::time_point until) {
  while (now() < until) {
    co_await step();
    co_await host_.loop().timers().sleep_for(random_.between(1ms, think_most_));
  }
  if (client_ != nullptr) co_await host_.close(std::exchange(client_, nullptr));
}

coro::task<void> moving_client::write_once() {
  for (bool is_written = false; !is_written;) {
    co_await host_.loop().timers().sleep_for(50ms);
    is_written = co_await write();
  }
  if (client_ != nullptr) co_await host_.close(std::exchange(client_, nullptr));
}

bool moving_client::has_two_places() {
  for (const node_id id : places_[1].nodes.ids())
    if (const kv::store* const s = places_[1].store_at(id))
      knows_second_ = knows_second_ || s->standby().head().sequence != 0;
  return knows_second_;
}

coro::task<client::call_result> moving_client::send(client::client_body body) {
  if (client_ == nullptr) client_ = &host_.open(places_[at_].options(random_));
  began_ = now();
  client::call_result answer = co_await client_->call(std::move(body), began_ + call_timeout(host_.nodes().the_plan()));
  const bool is_open = answer || answer.error().store().code() == kv::errc::lease_exists;
  if (!is_open || random_.below(12) == 0) {
    if (has_two_places()) at_ = 1 - at_;
    co_await host_.close(std::exchange(client_, nullptr));
  }
  co_return answer;
}

coro::task<void> moving_client::step() {
  const std::uint64_t drawn = random_.below(200);
  if (drawn < 90) {
    co_await write();
  } else if (drawn < 130) {
    co_await read(drawn < 110);
  } else if (drawn < 160) {
    co_await watch();
  } else if (drawn < 190) {
    co_await lease();
  } else if (drawn < 194) {
    co_await fill_and_delete(drawn == 190 ? kv::step_records_max / 100 + 1 : 1); // the first needs several steps
  } else if (compacts_) {
    co_await send(kv::command(kv::compact{written_ - std::min(written_.value(), random_.below(10))}));
  }
}

coro::task<bool> moving_client::write() {
  const std::string key = moving_register(random_.below(moving_registers));
  const std::string value = std::to_string(random_.next());
  const client::call_result answer = co_await send(kv::command(kv::put{.key = key, .value = value}));
  if (!answer) co_return false;
  written_ = std::get<kv::reply>(answer->reply.body).revision;
  complain(history_.answered(began_, now(), written_, true));
  complain(history_.shown(key, written_, value));
  co_return true;
}

coro::task<void> moving_client::read(bool stale) {
  const std::string end = kv::prefix_end(register_prefix);
  const client::range_read all{.request = {.key = register_prefix, .range_end = end}, .serializable = stale};
  const client::call_result answer = co_await send(all);
  if (!answer) co_return;
  const auto& r = std::get<kv::range_reply>(answer->reply.body);
  if (!stale) complain(history_.answered(began_, now(), r.revision, false));
  std::map<std::string_view, revision> versions;
  for (const kv::key_value_view& v : r.kvs) {
    complain(history_.shown(v.key, v.mod_revision, v.value));
    versions[v.key] = v.mod_revision;
  }
  for (std::uint64_t n = 0; n != moving_registers; ++n) {
    const std::string key = moving_register(n);
    const auto found = versions.find(key);
    history_.read(key, found == versions.end() ? revision() : found->second, r.revision);
  }
}

/// The watch covers all keys, so every revision has an event.
coro::task<void> moving_client::watch() {
  const kv::change_place from = watched_;
  const client::watch_request all{.key = kv::no_end, .range_end = kv::no_end, .start = from, .wait = 100ms};
  const client::call_result answer = co_await send(all);
  if (!answer && answer.error().store().code() == kv::errc::compacted) watched_ = {};
  if (!answer) co_return;
  const auto& r = std::get<client::watch_reply>(answer->reply.body);
  watched_ = r.next;
  if (!from.at) co_return;
  revision last = from.sub == 0 ? from.at.prev() : from.at;
  for (const kv::event& e : r.events) {
    const revision at = e.kv.mod_revision;
    if (at < from.at || (at != last && at != last.next()))
      complain("a watch has a gap after revision " + std::to_string(last.value()));
    last = at;
    if (e.kv.key.starts_with(register_prefix)) complain(history_.shown(e.kv.key, at, e.kv.value));
  }
  if (r.next.at > last.next()) complain("a watch skips revisions");
}

/// Grants a lease or renews it, and sometimes gives it a key.
coro::task<void> moving_client::lease() {
  const lease_id id(random_.between(1, static_cast<std::uint64_t>(ttl_most.count())));
  const std::chrono::seconds ttl(id.value());
  const client::call_result granted = co_await send(kv::command(kv::grant_lease{id, ttl.count()}));
  if (granted) {
    complain(history_.lease_missing(id, began_, now()));
    history_.lease_promised(id, now(), began_ + ttl);
  } else if (random_.coin()) {
    const client::call_result renewed = co_await send(kv::command(kv::lease_question{.id = id}));
    if (!renewed) co_return;
    if (std::get<kv::lease_answer>(std::get<kv::reply>(renewed->reply.body).body).ttl_s > 0)
      history_.lease_promised(id, now(), began_ + ttl);
    else
      complain(history_.lease_missing(id, began_, now()));
  }
  const std::string key = "l" + std::to_string(random_.below(8));
  if (random_.coin()) co_await send(kv::command(kv::put{.key = key, .value = "leased", .lease = id}));
}

coro::task<void> moving_client::fill_and_delete(std::uint64_t hundreds) {
  for (std::uint64_t hundred = 0; hundred != hundreds; ++hundred) {
    std::vector<std::string> keys;
    for (std::uint64_t n = 0; n != 100; ++n) keys.push_back("b" + std::to_string(hundred * 100 + n));
    kv::txn t;
    for (const std::string& key : keys) t.success.push_back({kv::put{.key = key, .value = {}}});
    const client::call_result filled = co_await send(kv::command(t));
    if (!filled) co_await send(kv::command(std::move(t)));
  }
  co_await send(kv::command(kv::delete_range{.key = "b", .range_end = "c"}));
}

} // namespace quorumd::sim
