#include "tests/sim/hotstuff/false_batches.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/ledger/batch_body.hpp"

namespace quorumd::sim {
namespace {

using hotstuff::bytes;

bytes encoded(const kv::command& c, const kv::session_call& call = {}, const kv::caller& by = {}) {
  chunk_arena arena(1024);
  proposal p = kv::encode_command(arena, c, call, by);
  return {p.payload().begin(), p.payload().end()};
}

kv::put forged_put(std::string_view key, lease_id lease = {}) {
  return {.key = key, .value = forged_value, .lease = lease};
}

lease_id foreign_lease(liar_context& c) {
  std::vector<lease_id> all{lease_id(1)};
  for (auto l = c.store().leases().next({}); l; l = c.store().leases().next(l->id)) all.push_back(l->id);
  return c.one_of(all);
}

bytes rightful_command(liar_context& c) {
  const std::string key = c.self.prefix() + "own";
  const std::string value = std::to_string(c.random.next());
  return encoded(kv::put{.key = key, .value = value});
}

bytes forbidden_command(liar_context& c) {
  const std::string own = c.self.prefix() + "0";
  bytes unreadable = encoded(forged_put(own));
  std::ranges::fill(std::span(unreadable).first(8 * c.random.between(1, 3)), std::byte{0xff});
  const std::array all{encoded(forged_put(own), {}, kv::the_member_itself),
                       encoded(forged_put(own), {}, {kv::caller::kind::user, kv::root_name}),
                       encoded(kv::auth_command{kv::add_user{kv::root_name, {}}}),
                       encoded(kv::auth_command{kv::enable_auth()}),
                       encoded(kv::auth_command{kv::log_in{kv::root_name, "hash", "token", 1000}}),
                       encoded(kv::expire_lease{foreign_lease(c), log_index(1)}),
                       encoded(kv::checkpoint_leases{{{foreign_lease(c), log_index(1), 1}}}),
                       encoded(kv::pass_time{3'600'000}),
                       encoded(kv::compact{revision(2), c.random.coin()}),
                       encoded(kv::configure{{}, {}, std::uint64_t{1} << 30U}),
                       encoded(kv::raise_level{kv::level_max + 1}),
                       unreadable};
  return c.random.pick(all);
}

bytes trespassing_command(liar_context& c) {
  const std::string own = c.self.prefix() + "0";
  const std::string foreign = (c.random.coin() ? c.victim().prefix() : "k") + "0";
  const auto sessions = c.store().sessions().capture();
  const session_id session = sessions.empty() ? session_id(1) : c.one_of(sessions)->id;
  const auto nested = [](const kv::put& p) {
    const kv::txn inner{.compares = {}, .success = {{p}}, .failure = {}};
    return kv::txn{.compares = {}, .success = {{inner}}, .failure = {}};
  };
  const std::array all{encoded(forged_put(foreign)),
                       encoded(nested(forged_put(foreign))),
                       encoded(kv::delete_range{.key = foreign, .range_end = {}}),
                       encoded(kv::delete_range{.key = own, .range_end = "z"}),
                       encoded(kv::delete_range{.key = "k", .range_end = own}),
                       encoded(forged_put(own, foreign_lease(c))),
                       encoded(nested(forged_put(own, foreign_lease(c)))),
                       encoded(kv::revoke_lease{foreign_lease(c)}),
                       encoded(kv::lease_question{.id = foreign_lease(c)}),
                       encoded(kv::close_session{session}),
                       encoded(forged_put(own), {session, 500, 499})};
  return c.random.pick(all);
}

/// Gives the liar all keys, or cannot be read. One approval must change nothing.
bytes false_charter(liar_context& c, const ledger::book& book) {
  ledger::charter next = *book.in_force();
  ++next.serial;
  next.first = book.chain();
  for (ledger::charter_member& m : next.members) m.prefixes = {m.id() == c.self.id() ? "" : "none/"};
  bytes text = ledger::encode(next);
  if (c.random.coin()) text.pop_back();
  return text;
}

bytes false_annex(liar_context& c, const node::core_driver& driver) {
  const hotstuff::core& core = *driver.core();
  ledger::annex a{.pledged_for = driver.book().epoch_end().due_since()};
  ledger::pledge own{.clock_ms = number_max, .reached = UINT16_MAX};
  own.value = c.self.keys->sign(ledger::pledge_text(driver.book().chain(), a.pledged_for, own));
  for (const member_plan& m : c.plan.members) a.pledges.emplace_back(own).member = m.id();
  if (c.random.coin()) a.endorsement = c.self.keys->sign({});
  if (c.random.coin()) a.rejoins = {core.members().epoch, core.view()};
  for (std::uint32_t at = 0; at != 20; ++at)
    if (c.random.below(3) == 0) a.receipts.push_back({at, c.random.next(), std::string(c.random.below(70), 'n')});
  bytes text = ledger::encode(a);
  if (!text.empty() && c.random.below(8) == 0) text.pop_back();
  return text;
}

} // namespace

hotstuff::batch_ref forge_batch(liar_context& c, const node::core_driver& driver) {
  const member_plan* origin = &c.self;
  std::uint64_t clock_ms = c.clock.clock_of(origin->host).calendar_ms();
  std::vector<bytes> commands;
  bytes approval;
  if (c.tells(lie::foreign_origin, 100)) {
    origin = &c.victim();
    commands = {encoded(forged_put(origin->prefix() + "0"))};
  } else if (c.tells(lie::forbidden_command, 150)) {
    commands = {forbidden_command(c)};
  } else if (c.tells(lie::trespass, 600)) {
    commands = {trespassing_command(c), rightful_command(c), trespassing_command(c)};
    if (c.random.below(8) == 0) approval = false_charter(c, driver.book());
  }
  if (approval.empty() && c.tells(lie::false_annex, 500)) approval = false_annex(c, driver);
  if (c.tells(lie::false_clock, 600))
    clock_ms = c.random.pick(std::array<std::uint64_t, 4>{0, clock_ms + 3000, clock_ms + 3'600'000, number_max});
  else if (commands.empty() && approval.empty())
    return nullptr;
  const hotstuff::origin_head head = driver.book().head_of(origin->id());
  return driver.core()->signatures().seal({.origin = origin->id(),
                                           .sequence = head.sequence + 1,
                                           .previous = head.id,
                                           .boot = boot_id(1),
                                           .clock_ms = clock_ms,
                                           .body = ledger::encode(ledger::batch_body{
                                               .approval = approval, .commands = {commands.begin(), commands.end()}})});
}

} // namespace quorumd::sim
