#include "tests/sim/hotstuff/agreement_checker.hpp"

#include "tests/support/toy_crypto.hpp"

#include <algorithm>

namespace quorumd::sim {
namespace {

hotstuff::digest sum_of(const hotstuff::byte_writer& w) {
  return test::toy_crypto({}).hash(w.view());
}

} // namespace

bool agreement_checker::compare(agreed& all, std::uint64_t at, const hotstuff::digest& value, const member_plan& m,
                                const char* what) {
  const auto [known, is_first] = all.try_emplace(at, value);
  if (known->second != value)
    cluster_.complain(m.name() + " differs from another correct member in " + what + " " + std::to_string(at));
  return is_first;
}

bool agreement_checker::applied(const member_plan& m, const entry& e, const kv::store& store) {
  return compare(entries_, e.index().value(), sum_of(hotstuff::byte_writer().put(e.payload(), store.content_hash())), m,
                 "the entry or the store at index");
}

void agreement_checker::look_at(const member_plan& m, const node::hotstuff_ordering& state) {
  const hotstuff::core* const core = state.driver().core();
  if (core == nullptr) return;
  const hotstuff::tree_root& root = state.driver().book().anchor().root;
  compare(blocks_, root.height.value(), root.id, m, "block");
  for (const hotstuff::evidence& e : core->accusations())
    if (plan_.is_correct(e.member)) cluster_.complain(m.name() + " accuses " + plan_.find(e.member)->name());
  if (const auto& kept = state.snapshots().newest())
    compare(snapshots_, kept->summary.height.value(), kept->summary.digest, m, "the snapshot of block");
  look_at_ledger(m, state.runner());
}

/// Ledgers are equal only between two blocks.
void agreement_checker::look_at_ledger(const member_plan& m, const node::block_runner& runner) {
  if (runner.marks().empty()) return;
  const node::block_mark& mark = runner.marks().back();
  const node::ledger_state& ledger = *runner.ledger();
  if (mark.height != ledger.book.height() || std::exchange(looked_at_[m.host], mark.height) == mark.height) return;
  const ledger::charter& now = *ledger.book.in_force();
  const bool has_other_weights =
      plan_.loses_members && now.serial == plan_.last().serial + 1 && now.members == plan_.last().members;
  if (now != plan_.first && now != plan_.next && !has_other_weights)
    cluster_.complain(m.name() + " follows a charter that no correct member has approved");
  compare(marks_, mark.height.value(), sum_of(hotstuff::byte_writer().put(mark.hash)), m, "the mark of block");
  hotstuff::byte_writer all;
  ledger.book.write(all.put(ledger.skipped_snapshots));
  ledger.held.write(all);
  ledger.used.write(all);
  if (compare(ledgers_, mark.height.value(), sum_of(all), m, "the ledger after block") && ledger.has_quotas())
    look_at_usage(ledger, cluster_.the_node(m.machine_id()).the_keyspace().store());
}

void agreement_checker::look_at_usage(const node::ledger_state& state, const kv::store& store) {
  const ledger::charter& c = *state.book.in_force();
  std::uint64_t sum = state.used_by({});
  for (const member_plan& m : plan_.members) sum += state.used_by(m.id());
  if (sum != store.stored_bytes() - store.history_bytes())
    cluster_.complain("the members' usage does not add up to the store's size");
  if (node::is_full_with(store, c.settings.quota_bytes, store.history_bytes()) &&
      !node::is_full_with(store, c.settings.quota_bytes, 0))
    cluster_.complain("history fills the store");
  // A later charter may set a quota below the usage. The marks of links may exceed it a little.
  for (const ledger::charter_member& m : c.members)
    if (c.serial == 1 && m.quota_bytes != 0 && state.used_by(m.id()) > m.quota_bytes + 16'384)
      cluster_.complain(m.name + " exceeds its quota");
}

} // namespace quorumd::sim
