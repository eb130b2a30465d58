#include "tests/sim/committed_changes.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/history.hpp"
#include "daemon/kv/split_answer.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::sim {
namespace {

seen_version version_of(const kv::key_value_view& v) {
  if (v.version == 0) return {.mod = v.mod_revision.value()};
  return {.value = std::hash<std::string_view>()(v.value),
          .create = v.create_revision.value(),
          .mod = v.mod_revision.value(),
          .number = v.version,
          .lease = v.lease.value()};
}

std::vector<seen_change> changes_of(const kv::store& s) {
  std::vector<seen_change> all;
  const kv::history h(s);
  for (std::size_t i = h.find({s.current()}); i != h.size(); ++i) all.push_back(change_of(h[i]));
  return all;
}

} // namespace

std::uint64_t payload_hash(std::span<const std::byte> payload) {
  return kv::hash_of_text({reinterpret_cast<const char*>(payload.data()), payload.size()});
}

std::uint64_t command_hash(std::span<const std::byte> payload) {
  const auto c = kv::decode_command(payload);
  if (!c) return payload_hash(payload);
  // A member sends a command with a large answer again without its reads.
  const bool reads = kv::may_read_too_much(c->what);
  if (!reads && !c->by && kv::time_of(payload) == 0) return payload_hash(payload);
  chunk_arena arena(1024);
  const proposal plain = kv::encode_command(arena, reads ? kv::without_reads(c->what) : c->what, c->call);
  return payload_hash(plain.payload());
}

seen_change change_of(const kv::event& e) {
  seen_change c{.key = std::string(e.kv.key), .is = version_of(e.kv), .sub = e.sub, .prev = {}};
  if (e.prev) c.prev = version_of(*e.prev);
  return c;
}

complaint committed_changes::applied(const entry& e, const kv::store& s, coro::time_point now) {
  if (e.index() <= last_) return {};
  last_ = e.index();
  hashes_[last_] = s.content_hash();
  keys_[s.current()] = s.keys();
  if (on_command_ && e.kind() == entry_kind::command)
    if (complaint wrong = on_command_(kv::decode_command(e.payload())->what, s.current().value()); !wrong.empty())
      return wrong;
  const bool bounded = s.settings() && (s.settings()->keep_revisions != 0 || s.settings()->keep_for_ms != 0 ||
                                        s.settings()->history_bytes_max < kv::settings().history_bytes_max);
  if (s.compacted() != compacted_ && !bounded && !compactions_.contains(s.compacted()))
    return "history was compacted at " + std::to_string(s.compacted().value()) + " without a request";
  compacted_ = s.compacted();
  std::vector<seen_change> changes;
  if (s.current().value() != history_.last()) changes = changes_of(s);
  if (complaint wrong = leases_changed(e, s, changes, now); !wrong.empty()) return wrong;
  if (complaint wrong = leases_.progressed(e.term(), now); !wrong.empty()) return wrong;
  if (s.leases().size() != leases_.standing())
    return "the store has " + std::to_string(s.leases().size()) + " leases, and " + std::to_string(leases_.standing()) +
           " should exist";
  if (s.current().value() == history_.last()) return {};
  revisions_[e.index()] = s.current().value();
  if (complaint wrong = acknowledgements_.committed(s.current().value(), command_hash(e.payload())); !wrong.empty())
    return wrong;
  if (on_foreign_ && std::ranges::none_of(changes, [](const seen_change& c) { return c.key.starts_with('k'); }))
    on_foreign_(s.current().value());
  return history_.add(s.current().value(), std::move(changes));
}

std::uint64_t committed_changes::revision_at(log_index index) const {
  const auto after = revisions_.upper_bound(index);
  return after == revisions_.begin() ? 1 : std::prev(after)->second;
}

complaint committed_changes::leases_changed(const entry& e, const kv::store& s, std::span<const seen_change> changes,
                                            coro::time_point now) {
  for (const seen_change& c : changes)
    if (c.is.lease != 0 && !leases_.stands(c.is.lease))
      return "the " + describe(c) + " belongs to lease " + std::to_string(c.is.lease) + ", which does not exist";
  if (e.kind() != entry_kind::command || (s.leases().size() == 0 && leases_.standing() == 0)) return {};
  const auto command = kv::decode_command(e.payload());
  if (!command) return {};
  if (std::holds_alternative<kv::checkpoint_leases>(command->what)) ++checkpoints_;
  if (std::holds_alternative<kv::grant_lease>(command->what)) {
    for (auto l = s.leases().next({}); l; l = s.leases().next(l->id)) {
      if (l->granted != e.index()) continue;
      leases_.adopt(l->id.value());
      return leases_.granted(l->id.value());
    }
    return {};
  }
  const auto* by_time = std::get_if<kv::expire_lease>(&command->what);
  const auto* revoked = std::get_if<kv::revoke_lease>(&command->what);
  if (by_time == nullptr && revoked == nullptr) return {};
  const lease_id id = by_time != nullptr ? by_time->id : revoked->id;
  if (!leases_.stands(id.value())) return {};
  if (s.leases().contains(id)) // the store may have skipped a command of a session
    return by_time == nullptr ? complaint() : "lease " + std::to_string(id.value()) + " should have ended, but exists";
  complaint wrong =
      lease_ended(id.value(), by_time != nullptr || (by_calendar_ && !revocations_.contains(id.value())), changes, now);
  if (wrong.empty() && (by_time != nullptr || by_calendar_) && on_expired_)
    on_expired_(id.value(), s.current().value(), command_hash(e.payload()));
  return wrong;
}

complaint committed_changes::lease_ended(std::uint64_t lease, bool by_time, std::span<const seen_change> changes,
                                         coro::time_point now) {
  std::vector<std::string> gone;
  for (const seen_change& c : changes)
    if (c.is.number == 0) gone.push_back(c.key);
  if (gone.size() != changes.size() || gone != history_.keys_of(lease))
    return "lease " + std::to_string(lease) + " had " + std::to_string(history_.keys_of(lease).size()) +
           " keys when it ended, and " + std::to_string(gone.size()) + " of " + std::to_string(changes.size()) +
           " changes were deletions: not the same";
  return leases_.ended(lease, by_time, now);
}

} // namespace quorumd::sim
