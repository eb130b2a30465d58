#include "daemon/kv/standby_state.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <array>

namespace quorumd::kv {
namespace {

/// The estimated memory of a staged record besides its key and value. The quota depends on it on every member.
constexpr std::uint64_t staged_overhead = 64;

} // namespace

const std::vector<source_record>& standby_step::records() const {
  static const std::vector<source_record> none;
  if (const auto* c = std::get_if<steps::copy_keys>(&what)) return c->records;
  if (const auto* r = std::get_if<steps::replay>(&what)) return r->records;
  const auto* s = std::get_if<steps::stage>(&what);
  return s != nullptr ? s->records : none;
}

staged_part::staged_part(std::span<const source_record> records)
    : records_(records.begin(), records.end()) {
  for (const source_record& r : records) bytes_.append(r.key).append(r.value);
  bytes_.shrink_to_fit();
  std::string_view rest = bytes_;
  for (source_record& r : records_) {
    r.key = rest.substr(0, r.key.size());
    r.value = rest.substr(r.key.size(), r.value.size());
    rest.remove_prefix(r.key.size() + r.value.size());
  }
}

std::uint64_t standby_state::hash() const {
  if (!is_supported_) return 0;
  const standby_report& r = head_.report;
  return hash_of(std::array{static_cast<std::uint64_t>(head_.phase), static_cast<std::uint64_t>(head_.request),
                            head_.sequence, hash_of_text(head_.copied_to), std::uint64_t{head_.copied_keys},
                            hash_of_text(r.source), r.source_revision.value(), r.as_of_ms, r.reported_ms,
                            r.verified.value(), static_cast<std::uint64_t>(r.trouble), hash_of_text(r.trouble_text),
                            hash_of_text(r.checkpoint), staged_hash_});
}

bool standby_state::may_stage(std::span<const source_record> records, revision current) const {
  if (!is_active() || records.empty()) return false;
  const revision at = staged_.empty() ? records.front().mod : staged_at();
  const auto belongs = [&](const source_record& r) {
    return r.mod == at && !r.key.empty() && (!is_copying() || r.key < head_.copied_to);
  };
  return (is_copying() ? at > current : at == current.next()) && std::ranges::all_of(records, belongs);
}

void standby_state::stage(std::span<const source_record> records) {
  QUORUMD_INVARIANT(!records.empty(), "a staged part has records");
  staged_.push_back(std::make_shared<const staged_part>(records));
  for (const source_record& r : records) {
    staged_bytes_ += staged_overhead + r.key.size() + r.value.size();
    const version_parts parts{
        .value = r.value, .create = r.create, .mod = r.mod, .number = r.version, .lease = r.lease};
    staged_hash_ = hash_of(std::array{staged_hash_, version_hash(r.key, parts)});
  }
}

void standby_state::drop_staged() {
  staged_ = {};
  staged_bytes_ = 0;
  staged_hash_ = 0;
}

} // namespace quorumd::kv
