#include "tests/sim/hotstuff/hotstuff_plan.hpp"

#include "daemon/ledger/succession.hpp"
#include "daemon/node/hotstuff/member_key.hpp"
#include "tests/support/toy_crypto.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <ranges>
#include <span>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

member_plan draw_member(host_id host, bool signs_really, prng& p) {
  const std::string name = "n" + std::to_string(host);
  member_plan m{.host = host,
                .listed = {.name = name,
                           .key = test::toy_crypto::key_of(p.next()),
                           .address = name + ":2380",
                           .prefixes = {name + "/", ""}},
                .keys = {}};
  if (signs_really) {
    const auto key = tls::ed25519_key::from_seed(m.listed.key);
    m.listed.key = key.public_key();
    m.keys = std::make_shared<node::member_crypto>(key);
  } else {
    // A toy key repeats its id. Two such keys often share eight bytes, and then one passes for a mistyped copy.
    std::ranges::fill(std::span(m.listed.key).subspan(sizeof(std::uint64_t)), static_cast<std::byte>(host));
    m.keys = std::make_shared<test::toy_crypto>(m.listed.key);
  }
  return m;
}

/// A member's quota is too large for the usual clients, and small enough for the quota_filler to reach it first.
void draw_quotas(ledger::charter& c, prng p) {
  if (c.level < ledger::quota_level || p.below(3) == 0) return;
  for (ledger::charter_member& m : c.members) m.quota_bytes = p.below(4) == 0 ? 0 : c.settings.quota_bytes / 3;
}

} // namespace

void draw_timetable(ledger::charter& c, prng& p) {
  c.weights.resize(p.between(1, 3));
  c.period_ms = c.weights.size() == 1 ? 0 : p.pick(std::array<std::uint64_t, 3>{1000, 3000, 8000});
  const std::uint64_t least = p.below(3);
  do {
    for (std::vector<std::uint32_t>& row : c.weights) {
      row.resize(c.members.size());
      for (std::uint32_t& weight : row) weight = static_cast<std::uint32_t>(p.between(least, 4));
    }
  } while (ledger::objection_to(c));
}

hotstuff_plan::hotstuff_plan(prng p, const kv::settings& settings, bool has_liar, bool changes, bool names_batches)
    : signs_really(p.below(16) == 0)
    , timeout(p.pick(std::array{200ms, 400ms, 1000ms}))
    , calendar(std::chrono::years(55) + std::chrono::milliseconds(p.below(60'000)))
    , skew(p.pick(std::array{0ms, 50ms, 700ms}))
    , light_bytes(p.fork(9).pick(std::array<std::size_t, 3>{2048, 8192, hotstuff::usual_light_bytes})) {
  const std::uint64_t count = p.pick(std::array<std::uint64_t, 6>{4, 4, 4, 5, 6, 7});
  while (members.size() < count) members.push_back(draw_member(members.size() + 1, signs_really, p));
  member_plan& lying = members[p.below(count)];
  lying.lies = has_liar;
  if (has_liar) lying.listed.prefixes.pop_back();
  first.settings = settings;
  first.name = "sim";
  first.snapshot_every_bytes = p.pick(std::array<std::uint64_t, 4>{16, 64, 256, 1024}) * 1024;
  for (const member_plan& m : members) first.members.push_back(m.listed);
  draw_timetable(first, p);
  const std::uint64_t levels = p.fork(1).between(names_batches ? 2 : 0, 8);
  const bool raises = levels == 0 || levels == 2;
  first.level = levels < 2 ? ledger::first_level : levels < 4 ? ledger::quota_level : ledger::newest_level;
  draw_quotas(first, p.fork(2));
  if (!changes && !raises) return;

  if (changes && (count == 4 || p.below(3) == 0))
    members.emplace_back(draw_member(count + 1, signs_really, p)).joins = true;
  else if (changes)
    members[p.below(count)].leaves = true;
  next = first;
  next->serial = 2;
  next->first = ledger::chain_of(*members.front().keys, first);
  next->members.clear();
  for (const member_plan& m : members)
    if (!m.leaves) next->members.push_back(m.listed);
  if (raises) next->level = ledger::newest_level;
  // The charter may wait for ever if each of its rows needs the liar's pledge.
  const auto pledges = [this](const ledger::charter_member& m) { return find(m.id())->is_steady(); };
  const auto can_begin = [&](std::size_t row) { return !has_pledges() || ledger::has_quorum(*next, row, pledges); };
  do draw_timetable(*next, p);
  while (std::ranges::none_of(std::views::iota(std::size_t{0}, next->weights.size()), can_begin));
  draw_quotas(*next, p.fork(3));
}

bool hotstuff_plan::has_quotas() const {
  return std::ranges::any_of(last().members, &ledger::charter_member::quota_bytes);
}

node_id hotstuff_plan::member_for(std::uint64_t client) const {
  while (!members[client % members.size()].is_steady()) ++client;
  return members[client % members.size()].machine_id();
}

std::chrono::milliseconds hotstuff_plan::draw_calendar(prng& p) const {
  return calendar + std::chrono::milliseconds(p.between(0, static_cast<std::uint64_t>(skew.count())));
}

const member_plan* hotstuff_plan::find(node_id id) const {
  const auto found = std::ranges::find(members, id, &member_plan::id);
  return found == members.end() ? nullptr : &*found;
}

std::string hotstuff_plan::describe() const {
  std::string text;
  for (const member_plan& m : members)
    text += m.name() + (m.lies ? " (lies)" : "") + (m.joins ? " (joins)" : m.leaves ? " (leaves)" : "") + ", ";
  for (const ledger::charter* c : {&first, next ? &*next : nullptr}) {
    if (c == nullptr) continue;
    text += "level " + std::to_string(c->level) + ", weights";
    for (const std::vector<std::uint32_t>& row : c->weights) {
      text += ' ';
      for (const std::uint32_t weight : row) text += std::to_string(weight);
    }
    text += " for " + std::to_string(c->period_ms) + " ms, ";
  }
  return text + "timeout " + std::to_string(timeout.count()) + " ms, skew " + std::to_string(skew.count()) + " ms, " +
         std::to_string(light_bytes) + " light bytes, a snapshot every " + std::to_string(first.snapshot_every_bytes) +
         " bytes" + (signs_really ? ", Ed25519" : "");
}

} // namespace quorumd::sim
