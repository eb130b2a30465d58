#include "daemon/replication/standby/lineage.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/replication/mirror/change_feed.hpp"

#include <format>
#include <string>

namespace quorumd::standby {
namespace {

/// etcd counts an entry as applied only after its revision is visible.
constexpr std::int64_t surplus_margin = 2;

constexpr const char* advice = ". Give --from the addresses of the source's own members";

std::int64_t signed_value(revision r) {
  return static_cast<std::int64_t>(r.value());
}

[[noreturn]] void stop_as_restored(const std::string& why) {
  throw stopped(kv::standby_trouble::source_restored, std::format("{}. It may have been restored from a backup", why));
}

} // namespace

sighting::reach lineage::reach_of(revision r) {
  try {
    source_.revision(signed_value(r));
    return sighting::reach::readable;
  } catch (const start_over& why) {
    return why.lacks_history ? sighting::reach::compacted : sighting::reach::future;
  }
}

/// A source that is fenced for this standby refuses reads without a revision, so this makes none at quorumd.
sighting lineage::look() {
  for (mirror::remote& cluster = source_.cluster();;) {
    const std::uint64_t interruptions = cluster.interruptions();
    sighting seen{.position = reach_of(target_.current())};
    const auto status = mirror::status_of(cluster, {kv::timeline_id(target_.notes().timeline()), target_.current()});
    seen.latest = mirror::revision_of(status ? status->header().revision() : source_.revision());
    if (status) {
      seen.term = status->raftterm();
      seen.has_alarms = !status->errors().empty();
      seen.applied = status->raftappliedindex();
      if (status->has_quorumd_history()) seen.history = status->quorumd_history();
    }
    if (cluster.interruptions() != interruptions) continue; // a member that lags may have answered
    if (status) admit(mirror::identity_in(*status), seen.is_standby());
    return seen;
  }
}

void lineage::admit(mirror::cluster_identity found, bool is_standby) {
  if (is_standby && target_.notes().cluster() != 0 && found != target_.source())
    throw failure(
        std::format("{} is a standby, perhaps this one, and not the source{}", source_.cluster().name(), advice));
  source_.cluster().expect(found);
}

void lineage::expect_known_source() {
  if (target_.head().phase != kv::standby_phase::none && target_.notes().cluster() != 0)
    source_.cluster().expect(target_.source());
}

/// Only the source itself can lift its fence.
void lineage::consider_successor() {
  if (target_.may_have_fenced())
    throw failure(std::format("{} is another cluster than the source, which may be fenced{}. The source is {}. If it "
                              "is lost, run 'quorumd standby promote --force', or begin in a new keyspace",
                              source_.cluster().name(), advice, target_.report().source));
  source_.cluster().forget_cluster();
}

/// Null: nothing speaks against the source.
const char* lineage::doubt_about(const sighting& seen) {
  const checkpoint& known = target_.notes();
  if (target_.report().has_stopped()) return "the standby has stopped before";
  if (seen.history)
    return seen.history->has_point() ? nullptr : "the source's history is not known to have the standby's";
  if (known.cluster() != source_.cluster().cluster()) return "the source has another cluster id than before";
  if (!seen.applied) return nullptr;
  const std::int64_t surplus = static_cast<std::int64_t>(*seen.applied) - signed_value(seen.latest);
  return seen.term < known.term() || surplus + surplus_margin < known.surplus() ? "the source's log has gone back"
                                                                                : nullptr;
}

bool lineage::judge(const sighting& seen) {
  if (seen.position == sighting::reach::future)
    stop_as_restored(std::format("the source has gone back to revision {}", phrases::grouped(seen.latest.value())));
  const char* const doubt = doubt_about(seen);
  const bool is_readable = seen.position == sighting::reach::readable;
  if (target_.is_copying()) return doubt == nullptr && is_readable; // nobody can use a part of a copy
  if (doubt != nullptr && !is_readable)
    stop_as_restored(std::format("{}, and the two can no longer be compared", doubt));
  if (doubt == nullptr && seen.history) return is_readable;

  const std::string& anchor = target_.notes().anchor();
  std::optional<std::string> different;
  if (doubt != nullptr || !is_readable) {
    target_.tell(std::format("{}, so all keys are compared",
                             doubt != nullptr ? doubt : "the source has compacted the standby's revision"));
    different = keys_.compare_all(is_readable ? verifier::source_at::same : verifier::source_at::later);
  } else if (!anchor.empty()) {
    different = keys_.compare_key(anchor);
  }
  if (different)
    stop_as_restored(
        std::format("the source has another history of the key {}", phrases::escaped_text(different->substr(0, 256))));
  return is_readable;
}

/// Each revision takes an entry, so the index exceeds the revision by more and more. etcd does not tell both of one
/// moment. An earlier index with a later revision gives a lower bound.
void lineage::note(const sighting& seen) {
  checkpoint& known = target_.notes();
  const bool is_same_source =
      std::exchange(interruptions_, source_.cluster().interruptions()) == source_.cluster().interruptions();
  const std::optional<std::uint64_t> before = std::exchange(applied_before_, seen.applied);
  if (before && is_same_source)
    known.set_surplus(static_cast<std::int64_t>(*before) - signed_value(seen.latest));
  else if (known.cluster() != source_.cluster().cluster())
    known.set_surplus(INT64_MIN);
  known.set_cluster(source_.cluster().cluster());
  known.set_timeline(seen.history ? seen.history->timeline() : 0);
  known.set_term(seen.term);
  known.set_source_is_etcd(!seen.history);
}

/// No call tells it, so this searches for the first revision that can be read.
std::optional<revision> lineage::new_compaction() {
  revision low = target_.compacted();
  revision high = target_.current();
  if (!low) low = revision(1);
  if (low == high || reach_of(low) != sighting::reach::compacted) return std::nullopt;
  while (high - low > 1) {
    const revision middle = low + (high - low) / 2;
    (reach_of(middle) == sighting::reach::compacted ? low : high) = middle;
  }
  return high;
}

} // namespace quorumd::standby
