#include "tests/sim/hotstuff/survivor_checker.hpp"

#include "daemon/node/hotstuff/survivor_export.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::sim {
namespace {

bool has_writes_of(const kv::store& exported, const kv::store& acknowledged) {
  if (exported.applied() == acknowledged.applied()) return exported.content_hash() == acknowledged.content_hash();
  if (exported.current() < acknowledged.current()) return false;
  if (exported.compacted() > acknowledged.current()) return true;
  const std::string_view all("\0", 1);
  const kv::range_request keys{.key = all, .range_end = all, .revision = acknowledged.current()};
  const auto found = exported.range(keys);
  const auto expected = acknowledged.range(keys);
  return found && expected && std::ranges::equal(found->kvs, expected->kvs, [](const auto& a, const auto& b) {
           return a.key == b.key && a.value == b.value && a.mod_revision == b.mod_revision;
         });
}

} // namespace

/// A check replays all logs, so checks become rare.
void survivor_checker::look_at(node_id ran) {
  const kv::store& store = cluster_.the_node(ran).the_keyspace().store();
  if (store.current() <= newest_ || store.is_outline()) return;
  newest_ = store.current();
  const ledger::book& book = cluster_.the_node(ran).the_hotstuff().runner().ledger()->book;
  if (book.anchor().members.epoch == book.last_epoch()) voters_ = book.anchor().members;
  if (!book.height() || voters_.epoch != book.last_epoch() || skips_-- != 0) return;
  skips_ = random_.below(std::uint64_t{30} << std::min<std::uint64_t>(2 * ++checks_, 32));
  check(store, voters_);
}

void survivor_checker::check(const kv::store& acknowledged, const hotstuff::committee& voters) {
  std::vector<std::pair<std::size_t, node::survivor_rank>> ranks;
  std::optional<node::survivor_rank> lacking; // the highest rank of an export that lacks a write
  for (std::size_t seat = 0; seat != voters.seats.size(); ++seat) {
    const member_plan& m = *plan_.find(voters.seats[seat].id);
    machine& host = cluster_.machine_of(m.machine_id());
    if (m.lies || host.is_damaged || host.disk.failed_syncs() != 0) continue;
    const auto disk = host.disk.memory().crashed_copy(random_.next());
    const auto found = node::read_survivor(*disk, *m.keys, "/data", cluster_.the_plan().group.store);
    if (!found && !m.joins && driver_of(host) != nullptr)
      return host.blame("gives no export: " + found.error().message());
    if (found && !found->damage.empty()) return host.blame("gives a damaged export: " + found->damage.front());
    ranks.emplace_back(seat, found ? found->rank : node::survivor_rank());
    if (!found || !has_writes_of(*found->state.store, acknowledged))
      lacking = std::max(lacking.value_or(node::survivor_rank()), ranks.back().second);
  }
  hotstuff::seat_set misled; // the largest group that could choose that export
  for (const auto& [seat, rank] : ranks) misled[seat] = lacking && rank <= *lacking;
  if (voters.has_correct(misled))
    cluster_.complain("the best export of survivors with more than a third of the weight lacks revision " +
                      std::to_string(newest_.value()));
  ++cluster_.counts()[counter::survivor_exports];
}

} // namespace quorumd::sim
