#include "daemon/replication/standby/standby.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/health/standby_conditions.hpp"
#include "daemon/replication/standby/replicator.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;
using kv::standby_request;

/// A replicator that reaches both sides reports every second.
constexpr std::uint64_t replicator_silence_ms_max = 5000;
/// A waiting command gives up after so long without a step. The replicator may be busy with many leases.
constexpr auto wait_silence_max = 60s;

stage stage_of(standby_client& s) {
  const kv::standby_head& head = s.head();
  if (head.phase == kv::standby_phase::none) return head.sequence == 0 ? stage::no_standby : stage::promoted;
  if (head.report.has_stopped()) return stage::stopped;
  if (head.request == standby_request::abort) return stage::aborting;
  if (head.request == standby_request::promote)
    return s.notes().stage() == checkpoint::CAUGHT_UP ? stage::awaits_stop : stage::promoting;
  if (s.is_copying()) return stage::copying;
  return head.report.reported_ms == 0 ? stage::fenced : stage::following;
}

standing standing_of(standby_client& s) {
  const kv::standby_report& r = s.head().report;
  const std::uint64_t now_ms = s.unix_ms();
  const auto age_of = [now_ms](std::uint64_t then_ms) { return now_ms - std::min(now_ms, then_ms); };
  standing all{.is = stage_of(s),
               .current = s.current(),
               .keys = s.keys(),
               .report = r,
               .lag_ms = age_of(r.as_of_ms),
               .has_replicator = age_of(r.reported_ms) < replicator_silence_ms_max && !s.has_foreign_promotion(),
               .source_is_etcd = s.notes().source_is_etcd(),
               .members = {s.notes().members().begin(), s.notes().members().end()}};
  all.members.append_range(s.notes().peers());
  if (all.is == stage::no_standby || all.is == stage::promoted) return all;
  if (r.has_stopped())
    all.blockers.emplace_back(s.may_have_fenced() ? "the standby has stopped, and the source may be fenced"
                                                  : "the standby has stopped");
  else if (all.is == stage::fenced)
    all.blockers.push_back(std::format("it has moved to {}, and no replicator follows that", r.source));
  else if (!all.has_replicator)
    all.blockers.emplace_back("no replicator runs, or it does not reach the source");
  else if (!s.notes().obstacle().empty())
    all.blockers.push_back(s.notes().obstacle());
  else if (all.lag_ms > health::standby_lag_ms_max)
    all.blockers.push_back(std::format("the standby lags by up to {}", phrases::time_since(r.as_of_ms, now_ms)));
  if (s.is_copying()) all.blockers.emplace_back("the copy is not whole");
  if (s.notes().lacks_accounts()) all.blockers.emplace_back("the replicator's user lacks the role root at the source");
  return all;
}

/// Loads the state, and throws unless the keyspace is or was a standby.
standing standing_of_standby(standby_client& s) {
  s.load();
  standing now = standing_of(s);
  if (now.is == stage::no_standby)
    throw failure(std::format("{} is no standby. Start one with 'quorumd standby run --from URL'", s.name()));
  return now;
}

/// Polls until the replicator has ended the request. Calls `see` with each state before.
standing await_replicator(standby_client& s, const std::function<void(const standing&)>& see) {
  for (coro::time_point moved = s.now(); s.head().request != standby_request::none;) {
    if (s.head().report.has_stopped() && !(s.head().request == standby_request::abort && s.may_have_fenced()))
      throw s.with_fence_warning({s.head().report.trouble, s.head().report.trouble_text});
    if (s.now() - moved > wait_silence_max)
      throw failure("no replicator runs, or it does not reach the source. The request stays until one carries it out");
    const std::uint64_t sequence = s.head().sequence;
    see(standing_of(s));
    s.sleep(20ms);
    s.load();
    if (s.head().sequence != sequence) moved = s.now();
  }
  return standing_of(s);
}

} // namespace

const char* name_of(stage s) {
  constexpr std::array names{"none",        "copying",  "following", "fenced",  "promoting",
                             "awaits_stop", "aborting", "stopped",   "promoted"};
  return names.at(static_cast<std::size_t>(s));
}

standing run(const plan& p) {
  standby_client target(p.to);
  replicator(p, target).run();
  return standing_of(target);
}

standing status(const native_side& standby) {
  standby_client s(standby);
  return standing_of_standby(s);
}

standing promote(const native_side& standby, const std::function<void(const standing&)>& stop_source) {
  standby_client s(standby);
  standing now = standing_of_standby(s);
  if (now.is == stage::promoted) return now;
  if (s.head().request != standby_request::promote && !now.blockers.empty())
    throw failure(std::format("nothing was changed, because {}. See 'quorumd standby status'", now.blockers.front()));
  s.request({.to = standby_request::promote});
  bool has_asked = false;
  now = await_replicator(s, [&](const standing& seen) {
    if (seen.is == stage::awaits_stop && !seen.members.empty() && !std::exchange(has_asked, true)) stop_source(seen);
  });
  if (now.is == stage::promoted) return now;
  throw failure(now.report.trouble_text.empty()
                    ? "the promotion was aborted"
                    : std::format("the promotion was aborted: {}", now.report.trouble_text));
}

standing abort_promotion(const native_side& standby) {
  standby_client s(standby);
  if (standing_of_standby(s).is == stage::fenced)
    throw failure(
        std::format("{} is the source of a promotion. Abort that at its target, {}", s.name(), s.report().source));
  if (s.has_foreign_promotion())
    throw failure(std::format(
        "{} was restored from a backup, so only the original standby can abort its promotion. If that is lost for "
        "good, run 'etcdctl alarm disarm' at etcd, or 'quorumd standby promote --force' at a source of quorumd",
        s.name()));
  if (s.head().phase != kv::standby_phase::none && s.head().request == standby_request::none &&
      !s.notes().may_be_fenced()) {
    s.tell("this standby has no promotion under way. If another standby has fenced the source, it stays fenced");
    if (s.report().has_stopped()) throw stopped(s.report().trouble, s.report().trouble_text);
  }
  if (!s.request({.to = standby_request::abort}))
    throw failure("the standby is promoted and may have taken writes, so its source stays fenced");
  if (s.report().has_stopped() && s.may_have_fenced())
    s.tell("the standby has stopped. Run 'quorumd standby run' once more, which lifts the fence");
  standing now = await_replicator(s, [](const standing&) {});
  if (now.is == stage::promoted) throw failure("somebody has promoted the standby meanwhile");
  if (s.notes().may_be_fenced())
    throw failure(now.is == stage::stopped ? "the source may still be fenced. The replicator has printed the reason"
                                           : now.report.trouble_text);
  return now;
}

standing force_promotion(const native_side& standby, std::uint64_t raise) {
  standby_client s(standby);
  for (standing now = standing_of_standby(s); now.is != stage::promoted; now = standing_of(s)) {
    if (s.is_copying()) throw failure("the copy is not whole, so the standby cannot be promoted");
    const bool is_frozen = now.is == stage::awaits_stop && now.lag_ms > replicator_silence_ms_max;
    if (now.has_replicator && now.is != stage::stopped && !is_frozen)
      throw failure("the source still answers, so its clients would not notice the standby. Promote without --force");
    s.notes().set_stage(checkpoint::OPENED);
    if (s.attempt(kv::steps::open{.is_forced = true, .raise = raise}) == kv::step_outcome::misplaced &&
        s.head().phase == kv::standby_phase::following)
      throw failure("a revision that is so much higher is beyond the largest one");
  }
  return standing_of(s);
}

} // namespace quorumd::standby
