#include "daemon/replication/standby/promotion.hpp"

#include "config/phrases/phrases.hpp"

#include <chrono>
#include <format>
#include <string>
#include <utility>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;

/// The source is fenced once the standby reaches a revision of it within this time, or after so many attempts.
constexpr auto near_enough = 200ms;
constexpr unsigned approaches_max = 20;

/// A replicator that is killed may leave a fence. An abort finds so many.
constexpr int fences_max = 64;

constexpr const char* leases_unlisted = "the source does not list its leases. A promotion needs the role root there";

} // namespace

bool promotion::awaits_stop() const {
  return target_.notes().stage() == checkpoint::CAUGHT_UP && target_.head().request == kv::standby_request::promote;
}

bool promotion::needs_no_source() const {
  return awaits_stop() || (target_.head().request == kv::standby_request::abort && target_.notes().fences().empty());
}

fence& promotion::the_fence() {
  if (!fence_)
    fence_ = target_.notes().source_is_etcd() ? make_etcd_fence(parts_.source, plan_.plain, target_)
                                              : make_keyspace_fence(plan_.native_from, target_);
  return *fence_;
}

void promotion::advance() {
  if (target_.head().request == kv::standby_request::abort) return abort();
  if (!is_requested()) return restart();
  try {
    promote();
  } catch (const refusal& why) {
    refuse(why.what());
  }
}

void promotion::reject_late_fence(const sighting& seen) {
  if (is_requested() || target_.notes().fences().empty() || !(seen.is_standby() || seen.has_alarms)) return;
  if (target_.notes().may_be_fenced()) return; // an abort has failed, and would fail again
  try {
    if (!the_fence().find_own()) return;
  } catch (const failure&) {
    return; // a user without the role root can follow, but cannot see a fence
  }
  target_.tell("the fence of an earlier promotion has arrived late, and is lifted");
  target_.request({.to = kv::standby_request::abort, .from = kv::standby_request::none});
  throw start_over{};
}

/// A stop stays in the report, because it warns that the standby may have the only copy of some writes.
void promotion::note_trouble(std::string text) {
  if (target_.report().has_stopped()) return;
  target_.report().trouble = kv::standby_trouble::not_promoted;
  target_.report().trouble_text = std::move(text);
}

void promotion::refuse(const std::string& why) {
  target_.tell(std::format("the promotion is aborted: {}", why));
  note_trouble(why);
  if (awaits_stop()) target_.notes().set_stage(checkpoint::FENCING);
  target_.send(kv::steps::note{});
  target_.request({.to = kv::standby_request::abort, .from = kv::standby_request::promote});
  throw start_over{}; // a request does not notice the steps of another replicator
}

void promotion::promote() {
  if (awaits_stop()) return open();
  if (target_.is_copying()) throw refusal("the standby is still copying");
  switch (phase_) {
  case phase::idle:
    target_.report().trouble = kv::standby_trouble::none;
    target_.report().trouble_text.clear();
    parts_.accounts.look_again(true);
    phase_ = phase::preparing;
    return;
  case phase::preparing:
    return prepare();
  case phase::approaching:
    if (target_.current() < goal_) return;
    if (target_.now() - goal_set_ < near_enough || ++approaches_ == approaches_max) return raise_fence();
    goal_set_ = target_.now();
    goal_ = parts_.history.look().latest;
    return;
  case phase::fenced:
    if (target_.current() < goal_) return;
    parts_.accounts.look_again();
    phase_ = phase::settling;
    [[fallthrough]];
  case phase::settling:
    return settle();
  }
}

bool promotion::has_accounts() {
  if (const std::string& why = parts_.accounts.failure_text(); !why.empty()) throw refusal(why);
  if (!parts_.accounts.is_settled()) return false;
  if (target_.notes().lacks_accounts())
    throw refusal("the source's user may not copy the users. It needs the role root");
  return true;
}

void promotion::prepare() {
  if (!target_.report().verified) return parts_.keys.advance(true);
  if (!has_accounts()) return;
  if (!parts_.leases.reconcile(true)) throw refusal(leases_unlisted);
  phase_ = phase::approaching;
  approaches_ = 0;
  goal_set_ = target_.now();
  goal_ = parts_.history.look().latest;
}

void promotion::raise_fence() {
  target_.notes().set_stage(checkpoint::FENCING);
  auto& fences = *target_.notes().mutable_fences();
  if (fences.size() == fences_max) fences.erase(fences.begin());
  fences.Add(target_.new_id() | 1);
  target_.send(kv::steps::note{});
  if (target_.head().request != kv::standby_request::promote) return restart();
  goal_ = the_fence().raise();
  target_.tell(std::format("the source is fenced at revision {}", phrases::grouped(goal_.value())));
  phase_ = phase::fenced;
}

void promotion::settle() {
  parts_.accounts.maintain();
  if (!has_accounts()) return;
  if (!parts_.leases.reconcile()) throw refusal(leases_unlisted);
  const std::uint64_t interruptions = parts_.source.cluster().interruptions();
  if (!parts_.history.judge(parts_.history.look()) || !the_fence().confirm() ||
      parts_.source.cluster().interruptions() != interruptions)
    throw start_over{};
  target_.notes().set_stage(checkpoint::CAUGHT_UP);
  target_.send(kv::steps::note{});
  if (awaits_stop()) open();
}

/// etcd's fence does not stop changes of users. They come along as long as etcd answers, but nothing waits for it.
void promotion::open() {
  constexpr std::uint64_t report_every_ms = 1000;
  const auto [source, answering, foreign] = the_fence().check();
  if (source == fence::service::unfenced)
    throw refusal("somebody has lifted the fence, and the source has taken writes");
  const bool waits = parts_.accounts.is_fetching() || source != fence::service::ended;
  kv::standby_report& r = target_.report();
  const std::uint64_t now_ms = target_.unix_ms();
  if (waits && now_ms - r.reported_ms < report_every_ms) return target_.sleep(20ms);
  if (!answering.empty()) parts_.accounts.fetch_if_changed(answering);
  if (std::exchange(has_met_foreign_, !foreign.empty())) r.trouble_text.clear();
  if (has_met_foreign_)
    r.trouble_text =
        std::format("{} belongs to another cluster of etcd. Point that address to quorumd, or abort", foreign);
  if (!parts_.accounts.failure_text().empty()) r.trouble_text = parts_.accounts.failure_text();
  r.reported_ms = now_ms;
  if (source < fence::service::refuses) r.as_of_ms = now_ms;
  if (waits) return target_.send(kv::steps::note{});
  target_.notes().set_stage(checkpoint::OPENED);
  target_.send(kv::steps::open{});
}

/// The step between the two calls of the fence proves that no promotion relies on the fences that were found.
void promotion::abort() {
  restart();
  target_.notes().set_stage(checkpoint::FOLLOWING);
  target_.notes().clear_members();
  target_.notes().clear_peers();
  try {
    if (!target_.notes().fences().empty()) the_fence().find_own();
    target_.send(kv::steps::note{});
    if (target_.head().request != kv::standby_request::abort) return;
    if (!target_.notes().fences().empty()) the_fence().lift();
    target_.notes().set_may_be_fenced(false);
  } catch (const failure& why) {
    target_.notes().set_may_be_fenced(true);
    const std::string text = std::format("the source may still be fenced: {}", why.what());
    target_.tell(text);
    note_trouble(text);
  }
  target_.send(kv::steps::note{});
  target_.request({.to = kv::standby_request::none, .from = kv::standby_request::abort});
  throw start_over{};
}

} // namespace quorumd::standby
