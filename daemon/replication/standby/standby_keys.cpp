#include "daemon/replication/standby/standby_keys.hpp"

#include "daemon/kv/change_log.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <utility>

namespace quorumd::standby {
namespace {

constexpr std::size_t anchor_bytes_max = 512;
/// As a quota counts a lease, and a key's attachment to it.
constexpr std::uint64_t lease_overhead = 160;
constexpr std::uint64_t attachment_overhead = 16;

std::size_t bytes_of(const mvccpb::KeyValue& pair) {
  return pair.key().size() + pair.value().size();
}

/// etcd overlooks some transactions that change a key twice. A store cannot hold both versions.
bool changes_a_key_twice(const std::vector<kv::source_record>& records) {
  absl::flat_hash_set<std::pair<std::uint64_t, std::string_view>> seen;
  return !std::ranges::all_of(records, [&](const auto& r) { return seen.emplace(r.mod.value(), r.key).second; });
}

} // namespace

void standby_keys::resume() {
  staged_at_ = {};
  has_parts_ = false;
  if (target_.notes().anchor().empty()) anchored_at_ = {};
  target_.send(kv::steps::replay{.through = target_.current(), .records = {}});
}

void standby_keys::check_room() {
  const std::uint64_t quota_bytes = target_.quota_bytes();
  mirror::page_reader pages(source_);
  mirror::pb::RangeRequest rest;
  rest.set_key(std::string(kv::no_end));
  rest.set_range_end(std::string(kv::no_end));
  mvccpb::KeyValue largest;
  absl::flat_hash_set<std::int64_t> leases;
  for (std::uint64_t bytes = 0;;) {
    const mirror::pb::RangeResponse& page = pages.read(rest);
    target_.show_life();
    for (const mvccpb::KeyValue& pair : page.kvs()) {
      bytes += bytes_of(pair) + kv::record_overhead;
      if (pair.lease() != 0) bytes += attachment_overhead + (leases.insert(pair.lease()).second ? lease_overhead : 0);
      if (bytes_of(pair) > bytes_of(largest)) largest = pair;
    }
    if (quota_bytes != 0 && bytes > quota_bytes)
      throw obstacle("the standby needs a new copy, which exceeds its quota. It keeps the old one until that fits");
    if (!page.more() || page.kvs().empty()) break;
    rest.set_key(page.kvs().rbegin()->key() + '\0');
  }
  if (bytes_of(largest) != 0) check_size(largest);
}

/// No call tells the limit of a request. But a whole standby ignores the keys of a copy, after it has checked their
/// size.
void standby_keys::check_size(const mvccpb::KeyValue& pair) {
  QUORUMD_INVARIANT(!target_.is_copying(), "a standby that copies would take the key");
  try {
    if (target_.attempt(kv::steps::copy_keys{.records = {record_of(pair)}}) != kv::step_outcome::misplaced)
      throw start_over{};
  } catch (const full&) {
    return; // the new copy frees that space
  }
}

void standby_keys::copy_page() {
  QUORUMD_INVARIANT(target_.is_copying() && !is_staging(), "the staged events are those of the keys copied before");
  if (!pages_) pages_.emplace(source_);
  mirror::pb::RangeRequest rest;
  rest.set_key(std::max(target_.head().copied_to, std::string(kv::no_end)));
  rest.set_range_end(std::string(kv::no_end));
  rest.set_revision(static_cast<std::int64_t>(target_.current().value()));
  const std::uint64_t interruptions = source_.interruptions();
  if (!unless_compacted([&] { pages_->read(rest); })) return;
  const mirror::pb::RangeResponse& page = pages_->page();
  if (source_.interruptions() != interruptions) throw start_over{}; // the source may be a restored one now
  std::vector<kv::source_record> records;
  for (const mvccpb::KeyValue& pair : page.kvs()) records.push_back(record_of(pair));
  leases_.provide(records);
  note_anchor(records);
  std::vector<std::vector<kv::source_record>> runs = in_steps(records);
  if (runs.empty()) runs.emplace_back();
  for (std::size_t i = 0; i < runs.size(); ++i)
    target_.send(kv::steps::copy_keys{.records = std::move(runs[i]), .is_last = !page.more() && i + 1 == runs.size()});
  if (!target_.is_copying()) pages_.reset();
}

std::vector<kv::source_record> standby_keys::copied_part(const source_changes& changes) const {
  std::vector<kv::source_record> records = changes.records();
  if (target_.is_copying()) std::erase_if(records, [this](const auto& r) { return r.key >= target_.head().copied_to; });
  if (!changes_a_key_twice(records)) return records;
  target_.tell("a transaction of the source has changed one key twice. Only a new copy gets past that");
  throw start_over{.lacks_history = true};
}

void standby_keys::note_anchor(const std::vector<kv::source_record>& records) {
  const kv::source_record* latest = nullptr;
  for (const kv::source_record& r : records) {
    if (r.deletion() || r.key.size() > anchor_bytes_max || r.mod < anchored_at_) continue;
    latest = &r;
    anchored_at_ = r.mod;
  }
  if (latest != nullptr) target_.notes().set_anchor(std::string(latest->key));
}

void standby_keys::stage(const source_changes& part, revision at) {
  staged_at_ = at;
  stage(copied_part(part));
}

void standby_keys::stage(const std::vector<kv::source_record>& records) {
  leases_.provide(records);
  for (std::vector<kv::source_record>& run : in_steps(records)) {
    has_parts_ = true;
    target_.send(kv::steps::stage{std::move(run)});
  }
}

void standby_keys::apply(const source_changes& changes, revision through) {
  std::vector<kv::source_record> records = copied_part(changes);
  // A batch is too large only if it is one revision.
  if (is_staging() || !step_limits.fits(changes.size(), changes.bytes())) {
    const revision large = is_staging() ? staged_at_ : through;
    const auto later = std::ranges::find_if(records, [large](const auto& r) { return r.mod != large; });
    stage({records.begin(), later});
    records.erase(records.begin(), later);
    staged_at_ = {};
    if (std::exchange(has_parts_, false)) target_.send(kv::steps::commit{});
    if (target_.current() == through) return;
  }
  leases_.provide(records);
  note_anchor(records);
  target_.send(kv::steps::replay{.through = through, .records = std::move(records)});
}

} // namespace quorumd::standby
