#include "daemon/link/lineage.hpp"

#include "daemon/link/marks/copy_report.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

namespace quorumd::link {
namespace {

using verdict = kv::ancestry::verdict;

/// A comparison hashes the whole prefix, and all sites may have stopped. So they compare only once in so many checks.
constexpr std::uint64_t checks_a_search = 12;

} // namespace

coro::task<bool> lineage::judge(source::sighting seen) {
  if (seen.is_new) {
    knows_accepted_ = false;
    failed_searches_ = 0;
    if (seen.past.is == verdict::unknown) doubt();
    if (copy_.is_rebased()) throw start_over{};
  }
  const mark m = copy_.mark().value_or(mark());
  const bool is_bound = !m.home_id.empty();
  const bool has_parted = is_bound && !continues(m, seen);
  if (!knows_accepted_ || has_parted) accepted_ = co_await home_.accepted();
  knows_accepted_ = true;
  if (m.diverged) doubt();
  if (has_parted) co_await rebase(m, seen);
  needs_proof_ = needs_proof_ && is_bound;
  if (needs_proof_ && !has_parted) co_await prove(m);
  failed_searches_ = 0;
  copy_.set_home(seen.name, seen.id, seen.past.present, accepted_.unix_ms);
  co_return has_parted;
}

/// A site has chosen its centre. But another site must not take a prefix over, even if it began with the same backup.
bool lineage::may_succeed(const mark& m, const source::sighting& seen) const {
  return is_read_ || m.home == seen.name || m.home_id == seen.id;
}

bool lineage::continues(const mark& m, const source::sighting& seen) const {
  if (seen.latest < m.reached().at || !may_succeed(m, seen)) return false;
  return seen.past.is == verdict::own || (seen.past.is == verdict::unknown && m.home_id == seen.id && !m.diverged);
}

/// An acceptance in the mark's own past concerns an earlier loss. The mark has noted those from before its timeline,
/// and the fork shows those within it.
bool lineage::is_accepted(const mark& m, const source::sighting& seen) const {
  if (accepted_.cluster != seen.cluster || accepted_.unix_ms <= m.accepted_ms) return false;
  if (m.home_id != seen.id) return true;
  if (m.diverged) return m.accepted_ms != 0; // an earlier version has noted no acceptance with its verdict
  return seen.past.is == verdict::foreign || (seen.past.is == verdict::forked && accepted_.written > seen.past.fork);
}

coro::task<void> lineage::rebase(mark m, source::sighting seen) {
  if (!may_succeed(m, seen))
    throw trouble{"the copy of " + keys_.prefix + " is from the cluster " + m.home +
                  ". Its source was wiped or restored under another name, or two clusters claim the prefix. The copy "
                  "is kept. To replace it, run 'quorumd link reset' in the copy's cluster"};
  const kv::history_point equal = co_await find_equal(m, seen);
  if (!equal.at && !is_accepted(m, seen)) {
    ++failed_searches_;
    if (m.home_id == seen.id) co_await give_up(m);
    throw trouble{"the source of " + keys_.prefix +
                  " was wiped or restored and has lost writes, or two clusters claim the prefix. The copy is kept. To "
                  "replace it, run 'quorumd link accept' at the source, or 'quorumd link reset' in the copy's cluster"};
  }
  needs_proof_ = needs_proof_ && equal.at;
  m.home_id = equal.at ? seen.id : "";
  m.whole = m.whole && equal.at;
  if (!m.whole) m.as_of = {};
  m.revision = m.whole ? equal.at : revision();
  m.whole_at = {};
  m.diverged = false;
  m.pass.reset();
  m.timeline = equal.timeline;
  m.changed = equal;
  copy_.rebase(std::move(m));
}

coro::task<kv::history_point> lineage::find_equal(mark m, source::sighting seen) {
  if (m.whole && m.changed.timeline) {
    const bool has_last_change = co_await home_.has(m.changed);
    if (has_last_change) co_return m.changed;
  }
  if (failed_searches_ % checks_a_search != 0) co_return kv::history_point();
  const bool fills = m.pass && m.pass->doing == pass::step::fill && m.pass->next.starts_with(keys_.prefix);
  const std::string end = fills ? m.pass->next : keys_.end;
  const std::set<revision, std::greater<>> candidates{seen.latest, seen.past.fork, m.changed.at, m.reached().at};
  for (const revision at : candidates) {
    if (!at || at > seen.latest) continue;
    const std::optional<bool> is_equal = co_await compare(end, at, keys_.end);
    if (is_equal == true) co_return kv::history_point{seen.past.present, at};
  }
  co_return kv::history_point();
}

/// A copy that is not whole is compared as far as it can be, and again when it is whole.
coro::task<void> lineage::prove(mark m) {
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
  m.accepted_ms = std::max({m.accepted_ms, accepted_.unix_ms, std::uint64_t{1}});
  if (!m.diverged || m != copy_.mark()) co_await copy_.write_diverged(std::move(m));
  (void)copy_.take_written();
  throw trouble{diverged_text};
}

} // namespace quorumd::link
