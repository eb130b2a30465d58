#include "daemon/replication/mirror/switchover.hpp"

#include <algorithm>
#include <format>

namespace quorumd::mirror {
namespace {

using namespace std::chrono_literals;
using phase = mark::phase;

constexpr coro::duration pulse_every = 500ms;

std::set<std::int64_t> leases_of(const survey& found) {
  std::set<std::int64_t> ids;
  for (const leased_key& k : found.leased) ids.insert(k.lease);
  return ids;
}

} // namespace

switchover::switchover(const plan& p, key_span& source, replica& copy, bool is_one_cluster)
    : plan_(p)
    , source_(source)
    , copy_(copy)
    , is_one_cluster_(is_one_cluster)
    , leases_(p.from, source, copy.keys(), [this] { pulse(); }) {}

bool switchover::run() {
  claim();
  const survey found = compare();
  if (found.different) {
    give_up();
    throw differs_at(copy_.keys().prefix() + *found.different);
  }
  lease_times leases;
  try {
    leases = leases_.needed(leases_of(found));
    if (!is_one_cluster_) leases_.refuse_strangers(leases, copy_.mark()->shares_leases);
  } catch (const failure&) {
    give_up();
    throw;
  }
  if (source_has_changed()) {
    give_up();
    return false;
  }
  if (leases.empty()) {
    leases_.revoke_all_but({});
    end(found, {});
  } else {
    restore_order(found);
    move_leases(found, std::move(leases));
  }
  return true;
}

/// Another mirror may renew the mark at any time, so this tries again without any step in between.
void switchover::claim() {
  for (int left = 10;; --left) {
    try {
      copy_.flush(phase::switching);
      pulsed_ = plan_.to.loop.now();
      return;
    } catch (const start_over& why) {
      const auto& m = copy_.mark();
      if (left == 0 || why.must_verify || !m || m->state != phase::following || m->source != source_.identity()) throw;
    }
  }
}

void switchover::give_up() {
  const mark& m = *copy_.mark();
  copy_.commit({.state = phase::following, .revision = m.revision, .unix_ms = m.unix_ms, .timeline = m.timeline});
}

void switchover::pulse() {
  if (plan_.to.loop.now() - pulsed_ < pulse_every) return;
  copy_.flush(phase::switching);
  pulsed_ = plan_.to.loop.now();
}

survey switchover::compare() {
  compared_at_ = copy_.revision();
  interruptions_ = source_.cluster().interruptions();
  return survey::of({source_, copy_.mark()->revision, copy_.keys(), compared_at_}, [this] { pulse(); });
}

/// After an interruption the source may be a restored one, whose revisions prove nothing.
bool switchover::source_has_changed() {
  unix_ms_ = plan_.from.loop.timers().the_clock().calendar_ms();
  source_revision_ = source_.revision();
  return source_.has_changed(copy_.mark()->revision, source_revision_) ||
         source_.cluster().interruptions() != interruptions_;
}

void switchover::repeat(const std::string& why) const {
  plan_.from.tell(std::format("{}, so the switch begins again", why));
  throw start_over{};
}

/// A delta creates many keys at one revision, and a comparison creates them in the order of their names.
void switchover::restore_order(const survey& found) {
  const auto misplaced = std::span(found.leased).subspan(found.well_ordered());
  if (misplaced.empty()) return;
  std::vector<delta> steps;
  for (std::int64_t revision = 0; const leased_key& k : misplaced) {
    copy_.stage(k.name, {change::kind::erase}, phase::switching);
    if (std::exchange(revision, k.created) != k.created || steps.empty() ||
        !copy_.fits_in_order(steps.back().size() + 1, steps.back().bytes() + k.name.size() + k.value.size()))
      steps.emplace_back();
    steps.back().add(k.name, {.text = k.value});
  }
  copy_.flush(phase::switching);
  copy_.commit_in_order(steps);
}

void switchover::move_leases(const survey& found, lease_times leases) {
  copy_.note_shared_leases();
  copy_.flush(phase::switching);
  lease_renewer renewer(plan_.to);
  if (!is_one_cluster_) leases_.grant(leases, renewer);
  // A damaged etcd has keys whose lease does not exist. Such keys never expire.
  const auto lease_of = [&](const leased_key& k) { return leases.contains(k.lease) ? k.lease : 0; };
  for (const leased_key& k : found.leased)
    copy_.stage(k.name, {.what = change::kind::attach, .lease = lease_of(k)}, phase::switching);
  copy_.flush(phase::switching);

  const survey last = compare();
  const auto has_its_lease = [&](const leased_key& k) { return k.lease_there == lease_of(k); };
  if (!last.has_same_keys() || !std::all_of(last.leased.begin(), last.leased.end(), has_its_lease)) {
    plan_.from.tell("the copy differs from the source after it got its leases");
    throw start_over{.must_verify = true};
  }
  if (is_one_cluster_) {
    if (source_has_changed()) repeat("the source has changed");
    return end(last, leases);
  }
  // Leases without keys begin and end without a revision.
  const lease_times latest = leases_.needed(leases_of(last), leases);
  lease_times added = latest;
  std::erase_if(added, [&](const auto& lease) { return leases.contains(lease.first); });
  leases_.grant(added, renewer);
  leases_.revoke_all_but(latest);
  if (!renew(copy_.keys().cluster(), ids_of(latest))) repeat("a lease has ended in the target");
  if (source_has_changed()) repeat("the source has changed");
  end(last, latest);
  if (!renew(copy_.keys().cluster(), ids_of(latest)))
    throw failure("a lease ended in the target while the switch ended. Repeat the switch with --overwrite");
}

void switchover::end(const survey& found, const lease_times& leases) {
  if (copy_.load()) throw start_over{};
  if (!copy_.is_alone_since(compared_at_) && copy_.keys().has_changed(compared_at_, copy_.revision()))
    throw start_over{.must_verify = true};
  copy_.commit({.state = leases.empty() ? phase::equal : phase::leased,
                .revision = source_revision_,
                .unix_ms = unix_ms_,
                .keys = found.keys});
}

} // namespace quorumd::mirror
