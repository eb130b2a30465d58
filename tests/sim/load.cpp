#include "tests/sim/clients.hpp"

#include "daemon/kv/validate_command.hpp"
#include "tests/sim/commands.hpp"
#include "tests/sim/values.hpp"

#include <algorithm>
#include <array>
#include <bit>

namespace quorumd::sim {
namespace {

constexpr std::size_t short_bytes = 64;
constexpr std::uint64_t large_values_max = 40; ///< in one run, because every snapshot copies them

void shorten(std::vector<condition>& all) {
  for (condition& c : all)
    if (c.value.size() > short_bytes)
      c = {.key = c.key, .equal = false, .value = {}}; // compare only whether the key exists
}

void shorten(std::vector<action>& all) {
  for (action& a : all) {
    if (a.value.size() > short_bytes) a.value.resize(short_bytes);
    shorten(a.conditions);
    shorten(a.then);
    shorten(a.otherwise);
  }
}

} // namespace

// The requests of the clients.

std::string clients::draw_key() {
  const std::uint64_t keys = plan_.load.keys;
  return "k" + std::to_string(random_.below(plan_.load.skewed ? random_.below(keys) + 1 : keys));
}

action clients::draw_put() {
  std::string value = "v" + std::to_string(next_value_++) + '.';
  std::uint64_t bytes = random_.below(plan_.load.value_bytes_max + 1);
  if (plan_.load.large_per_mille != 0 && counters_[counter::large_values] < large_values_max &&
      random_.per_mille(plan_.load.large_per_mille)) {
    bytes = random_.below(plan_.load.large_bytes_max + 1);
    if (bytes > 65536) ++counters_[counter::large_values];
  }
  const prng letters(next_value_);
  if (plan_.load.similar_values)
    pad_similarly(value, std::bit_floor(bytes), letters); // a base must have about its user's size
  else
    pad_randomly(value, bytes, letters);
  return {action::kind::put, draw_key(), {}, std::move(value), 0, draw_lease(), random_.below(4) == 0};
}

selection clients::draw_selection() {
  selection s{.by = static_cast<selection::order>(random_.below(5)), .descends = random_.coin()};
  if (random_.coin()) s.limit = random_.between(1, 4);
  s.keys_only = random_.below(8) == 0;
  s.count_only = random_.below(8) == 0;
  return s;
}

/// A granted lease, which may have been revoked; 0 if there is none.
std::uint64_t clients::draw_lease() {
  if (granted_.empty() || random_.coin()) return 0;
  return granted_[random_.below(granted_.size())];
}

operation clients::draw_of_leases() {
  operation o;
  if (granted_.empty() || random_.below(4) != 0) {
    if (granted_.size() == 6) granted_.erase(granted_.begin()); // the lease is left to expire
    o.what = operation::kind::grant;
    o.lease = ++leases_asked_;
    o.ttl_s = random_.pick(std::array<std::int64_t, 4>{1, 2, 3, 60});
    return o;
  }
  o.what = operation::kind::write;
  const auto it = granted_.begin() + static_cast<std::ptrdiff_t>(random_.below(granted_.size()));
  o.then.push_back({action::kind::revoke, {}, {}, {}, 0, *it});
  if (random_.below(4) != 0) granted_.erase(it); // otherwise other clients still use its id
  return o;
}

action clients::draw_range(action::kind what) {
  action a{what, draw_key(), {}, {}, 0};
  switch (random_.below(4)) {
  case 0:
    a = {what, "k", "l", {}, 0};
    break;
  case 1:
    a.end = draw_key();
    break;
  default:
    break;
  }
  if (!a.end.empty() && a.end <= a.key) a.end.clear();
  if (what == action::kind::get && random_.below(4) == 0) a.only = draw_selection();
  a.prev = what == action::kind::erase && random_.coin();
  return a;
}

condition clients::draw_condition() {
  condition c;
  c.key = draw_key();
  const auto seen = last_seen_.find(c.key);
  if (seen == last_seen_.end() || random_.below(4) == 0) {
    c.of = condition::target::version; // like "if the key does not exist"
  } else if (random_.coin()) {
    c.of = condition::target::mod_revision;
    c.number = seen->second.mod_revision;
  } else {
    c.of = condition::target::value;
    c.value = seen->second.value;
  }
  c.equal = random_.below(4) != 0;
  return c;
}

/// A nested transaction. It may only change keys that the rest of the operation does not change.
action clients::draw_inner_txn() {
  action t{action::kind::txn, {}, {}, {}, 0};
  for (std::uint64_t n = random_.below(3); n != 0; --n) t.conditions.push_back(draw_condition());
  t.then.push_back(random_.coin() ? draw_put() : draw_range(action::kind::erase));
  t.then.push_back(draw_range(action::kind::get));
  if (random_.coin()) t.otherwise.push_back(draw_put());
  return t;
}

operation clients::draw_txn() {
  operation o;
  o.what = operation::kind::write;
  o.conditions.push_back(draw_condition());
  if (random_.coin()) o.then.push_back(draw_range(action::kind::get));
  o.then.push_back(draw_put());
  if (plan_.load.deletes != 0 && random_.coin()) {
    action erase{action::kind::erase, draw_key(), {}, {}, 0};
    if (erase.key != o.then.back().key) o.then.push_back(std::move(erase));
  }
  if (random_.below(3) == 0)
    o.otherwise.push_back(draw_put());
  else
    o.otherwise.push_back(draw_range(action::kind::get));
  if (random_.below(4) == 0) {
    const auto at = static_cast<std::ptrdiff_t>(random_.below(o.then.size() + 1));
    o.then.insert(o.then.begin() + at, draw_inner_txn());
    if (!kv::validate(command_of(o)))
      std::erase_if(o.then, [](const action& a) { return a.what == action::kind::txn; });
  }
  return o;
}

/// Several large values would exceed the limit of a request. So they become short, and are compared by version.
void clients::keep_within_a_request(operation& o) const {
  if (plan_.load.large_per_mille == 0 || kv::validate(command_of(o))) return;
  shorten(o.conditions);
  shorten(o.then);
  shorten(o.otherwise);
}

operation clients::draw() {
  const load_plan& l = plan_.load;
  operation o;
  std::uint64_t at =
      random_.below(l.puts + l.deletes + l.gets + l.old_gets + l.stale_gets + l.txns + l.compacts + l.leases);
  const auto is = [&](std::uint64_t weight) {
    if (at < weight) return true;
    at -= weight;
    return false;
  };
  if (is(l.puts)) {
    o.what = operation::kind::write;
    o.then.push_back(draw_put());
  } else if (is(l.deletes)) {
    o.what = operation::kind::write;
    o.then.push_back(random_.below(8) == 0 ? draw_range(action::kind::erase)
                                           : action{action::kind::erase, draw_key(), {}, {}, 0});
  } else if (is(l.gets)) {
    o.then.push_back(draw_range(action::kind::get));
  } else if (is(l.old_gets)) {
    o.then.push_back(draw_range(action::kind::get));
    o.then.back().revision = newest_ - random_.below(std::min<std::uint64_t>(newest_, 50));
  } else if (is(l.stale_gets)) {
    o.what = operation::kind::stale_read;
    o.then.push_back(draw_range(action::kind::get));
  } else if (is(l.txns)) {
    o = draw_txn();
    keep_within_a_request(o);
  } else if (is(l.leases)) {
    o = draw_of_leases();
  } else {
    o.what = operation::kind::compact;
    o.compact_to = newest_ - random_.below(std::min<std::uint64_t>(newest_, 40));
  }
  return o;
}

} // namespace quorumd::sim
