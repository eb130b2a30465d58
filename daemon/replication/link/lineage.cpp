#include "daemon/replication/link/lineage.hpp"

#include "daemon/marks/copy_report.hpp"

#include <algorithm>
#include <format>
#include <functional>
#include <set>
#include <utility>

namespace quorumd::link {
namespace {

using verdict = kv::ancestry::verdict;

/// A comparison hashes the whole prefix, and all sites may have stopped. So they compare only once in so many checks.
constexpr std::uint64_t checks_a_search = 12;
/// A link that follows its home saves two round trips in the other checks.
constexpr std::uint64_t checks_a_refresh = 12;
/// Two members of a home may tell times that differ so much.
constexpr std::uint64_t skew_ms_max = 2000;
/// In mark::changed: the copy equals a home that has made no revision since its return. Other histories may continue
/// from that state too, so the next revision needs another comparison.
constexpr kv::timeline_id unnamed_timeline(UINT64_MAX);

} // namespace

coro::task<bool> lineage::judge(source::sighting seen, moment copy_time, coro::boot_point asked) {
  if (seen.is_new) {
    checks_to_refresh_ = 0;
    failed_searches_ = 0;
    if (seen.past.is == verdict::unknown) doubt();
    if (copy_.is_rebased()) throw start_over{};
  }
  const mark m = copy_.mark().value_or(mark());
  const bool is_bound = !m.home_id.empty();
  const bool has_parted = is_bound && !continues(m, seen);
  const kv::history_point changed = m.changed.at ? m.changed : m.reached();
  if (first_look_.connection != seen.connection || (first_look_.changed != changed && !copy_.is_rebased()))
    first_look_ = {seen.connection, changed, seen.latest};
  copy_age_ = age_of(m.as_of, copy_time);
  aged_at_ = asked;
  if (checks_to_refresh_ == 0 || has_parted) co_await refresh();
  --checks_to_refresh_;
  if (m.diverged) doubt();
  if (has_parted) co_await rebase(m, seen);
  needs_proof_ = needs_proof_ && is_bound;
  if (needs_proof_ && !has_parted) co_await prove(m, seen.past.is == verdict::own);
  failed_searches_ = 0;
  copy_.set_home(seen.name, seen.id, seen.past.present, accepted_.unix_ms);
  co_return has_parted;
}

coro::task<void> lineage::refresh() {
  accepted_ = co_await home_.accepted();
  const coro::boot_point asked = calendar_.now();
  const std::uint64_t unix_ms = co_await home_.time();
  calendar_.set(unix_ms, asked);
  checks_to_refresh_ = unix_ms == 0 ? 1 : checks_a_refresh;
}

/// A site has chosen its centre. But another site must not take a prefix over, even if it began with the same backup.
bool lineage::may_succeed(const mark& m, const source::sighting& seen) const {
  return is_read_ || m.home == seen.name || m.home_id == seen.id;
}

bool lineage::continues(const mark& m, const source::sighting& seen) const {
  if (seen.latest < m.reached().at || !may_succeed(m, seen)) return false;
  if (m.changed.timeline == unnamed_timeline && seen.latest != m.changed.at) return false;
  const bool lacks_timelines = !m.timeline || !seen.past.present;
  return seen.past.is == verdict::own ||
         (seen.past.is == verdict::unknown && lacks_timelines && m.home_id == seen.id && !m.diverged);
}

bool lineage::is_postdated() const {
  return calendar_.unix_ms() != 0 && accepted_.unix_ms > calendar_.unix_ms() + skew_ms_max;
}

/// An acceptance covers a copy only if it was given after the copy last followed its home. Revisions decide that where
/// they can. They cannot order two histories, so there the clocks of both clusters must agree on it.
bool lineage::is_accepted(const mark& m, const source::sighting& seen) const {
  if (accepted_.written > first_look_.latest && accepted_.written <= seen.latest) return true;
  if (seen.past.is == verdict::forked && accepted_.written <= seen.past.fork) return false;
  const std::uint64_t now_ms = calendar_.unix_ms();
  if (m.followed_ms == 0 || now_ms == 0 || is_postdated()) return false;
  const std::chrono::milliseconds age(now_ms - std::min(now_ms, accepted_.unix_ms));
  const auto waited = std::chrono::ceil<std::chrono::milliseconds>(calendar_.now() - aged_at_);
  return accepted_.unix_ms > std::max(m.followed_ms, m.accepted_ms) && (!copy_age_ || age - waited < *copy_age_);
}

coro::task<void> lineage::rebase(mark m, source::sighting seen) {
  if (!may_succeed(m, seen))
    throw trouble{std::format(
        "the copy of {} is from the cluster {}. Its source was wiped or restored under another name, or two clusters "
        "claim the prefix. The copy is kept. To replace it, run 'quorumd link reset' in the copy's cluster",
        keys_.prefix, m.home)};
  const kv::history_point equal = co_await find_equal(m, seen);
  if (!equal.at && !is_accepted(m, seen)) {
    ++failed_searches_;
    const bool would_ripen = is_postdated() && accepted_.unix_ms > m.accepted_ms;
    if (would_ripen) m.accepted_ms = accepted_.unix_ms; // it must not count when its time comes
    if (m.home_id == seen.id || would_ripen) co_await give_up(m);
    throw trouble{std::format(
        "the source of {} was wiped or restored and has lost writes, or two clusters claim the prefix. The copy is "
        "kept. To replace it, run 'quorumd link accept' at the source, or 'quorumd link reset' in the copy's cluster",
        keys_.prefix)};
  }
  needs_proof_ = needs_proof_ && equal.at;
  m.home_id = equal.at ? seen.id : "";
  m.whole = m.whole && equal.at;
  if (!m.whole) m.as_of = {};
  m.revision = m.whole ? equal.at : revision();
  m.whole_at = {};
  m.diverged = false;
  m.pass.reset();
  m.timeline = equal.timeline == unnamed_timeline ? seen.past.present : equal.timeline;
  m.changed = equal;
  copy_.rebase(std::move(m));
}

/// The link will replay all changes after the point, so these must be newer than the copy. Equal keys do not prove
/// that: a history that returns may have had them long ago. Only its newest timeline has surely begun after its return.
coro::task<kv::history_point> lineage::find_equal(mark m, source::sighting seen) {
  const kv::ancestry last_change = co_await home_.trace(m.changed);
  if (m.whole && last_change.is == verdict::own) co_return m.changed;
  if (failed_searches_ % checks_a_search != 0) co_return kv::history_point();
  const bool fills = m.pass && m.pass->doing == pass::step::fill && m.pass->next.starts_with(keys_.prefix);
  const std::string end = fills ? m.pass->next : keys_.end;
  const kv::ancestry newest = co_await home_.trace({});
  std::set<revision, std::greater<>> candidates{seen.latest, newest.fork};
  if (last_change.is == verdict::own) candidates.insert(m.reached().at);
  const kv::timeline_id timeline = newest.fork == seen.latest ? unnamed_timeline : seen.past.present;
  for (const revision at : candidates) {
    if (!at || at > seen.latest) continue;
    const std::optional<bool> is_equal = co_await compare(end, at, keys_.end);
    if (is_equal == true) co_return kv::history_point{timeline, at};
  }
  co_return kv::history_point();
}

/// A copy that is not whole is compared as far as it can be, and again when it is whole.
coro::task<void> lineage::prove(mark m, bool is_own_past) {
  std::optional<bool> is_equal;
  if (m.whole) {
    is_equal = co_await compare(keys_.end, m.revision, keys_.end);
    needs_proof_ = is_equal != true;
  } else if (doubts_parts_) {
    if (m.whole_at && m.revision) is_equal = co_await compare(keys_.end, m.revision, keys_.end, m.whole_at);
    const bool is_exact = m.pass && m.pass->first == m.pass->at && m.pass->next.starts_with(keys_.prefix) &&
                          (m.pass->doing == pass::step::fill || m.pass->doing == pass::step::changes);
    if (is_exact && is_equal != false) is_equal = co_await compare(m.pass->next, m.pass->at, m.pass->next);
    doubts_parts_ = is_equal == false;
  }
  if (is_equal != false) co_return;
  m.timeline = {}; // the copy shows no state of the home
  m.changed = {};
  if (is_own_past) m.followed_ms = calendar_.unix_ms(); // somebody has changed the copy, perhaps just now
  co_await give_up(std::move(m));
}

coro::task<std::optional<bool>> lineage::compare(std::string end, revision of_home, std::string copy_end,
                                                 revision of_copy) {
  client::range_read r{
      .request = {.key = keys_.prefix, .range_end = end, .revision = of_home, .kind = kv::range_kind::digest}};
  const std::optional<page> there = co_await home_.read(r);
  if (!there) co_return std::nullopt;
  r.request.range_end = copy_end;
  r.request.revision = of_copy;
  const std::optional<page> here = co_await copy_.read_past(r);
  if (!here) co_return std::nullopt;
  co_return there->keys().count == here->keys().count && there->keys().digest == here->keys().digest;
}

/// The mark keeps the verdict for its readers, and for versions without timelines. If another link has moved the copy
/// meanwhile, the write fails, and there is no verdict.
coro::task<void> lineage::give_up(mark m) {
  if (!m.diverged || m != copy_.mark()) co_await copy_.write_diverged(std::move(m));
  (void)copy_.take_written();
  throw trouble{diverged_text};
}

} // namespace quorumd::link
