#include "daemon/archive/core/snapshot_keeper.hpp"

#include "coro/utc.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

using namespace std::chrono_literals;

namespace {

constexpr int review_intervals = 120;
constexpr std::chrono::milliseconds upload_time_max = 24h;

/// Empty if only intents go, which no restore reads. The objects ascend by time.
std::string removal_text(const std::string& history, std::vector<object_name> expired, std::chrono::milliseconds keep) {
  std::erase_if(expired, [](const object_name& o) { return o.is == object_name::kind::intent; });
  if (expired.empty()) return {};
  const auto count = [&](object_name::kind kind, const std::string& noun) {
    const auto n = std::ranges::count(expired, kind, &object_name::is);
    return std::format("{} {}{}", n, noun, n == 1 ? "" : "s");
  };
  return std::format("removing {} and {} of history {}, from {} to {}: the archive keeps its restore points {}",
                     count(object_name::kind::snapshot, "snapshot"), count(object_name::kind::piece, "piece"), history,
                     coro::utc_text(expired.front().at_ms), coro::utc_text(expired.back().at_ms), retention_text(keep));
}

std::string policy_text(const std::string& history, const policy& p) {
  std::string text = std::format("history {} keeps its restore points {}{}", history, retention_text(p.keep),
                                 p.recipients.empty() ? ", in plain text" : ", encrypted to");
  for (const age_key& key : p.recipients) text += ' ' + recipient_text(key);
  return text;
}

} // namespace

coro::duration snapshot_keeper::usual_pause() const {
  return std::min<coro::duration>(context_.options.interval, 250ms);
}

action snapshot_keeper::await(state s, action a) {
  state_ = s;
  return a;
}

action snapshot_keeper::step(result<answer> outcome, std::uint64_t calendar_ms) {
  if (!outcome && state_ != state::pruning) return rest(outcome.error());
  switch (state_) {
  case state::pausing:
    return wake();
  case state::reading_policy:
    return list(std::get<std::optional<policy>>(*outcome));
  case state::listing:
    return review(std::get<chains>(*outcome), calendar_ms);
  case state::pruning: // a store that forbids removals still gets snapshots
    context_.tell(duty::retention, outcome ? result<>() : outcome.error());
    return record_policy();
  case state::recording_policy:
    context_.guard.record_stored();
    context_.reports.say(policy_text(branch_->history(), context_.guard.own()));
    return snapshot_if_due();
  case state::storing_snapshot:
    break;
  }
  branch_->base().stored(std::get<std::uint64_t>(*outcome));
  context_.next_round_at = context_.now; // for the seal
  return rest({});
}

action snapshot_keeper::wake() {
  if (!context_.current) return act::pause{pause_};
  const bool is_new = std::exchange(branch_, context_.current) != branch_;
  if (is_new || branch_->base().sealed() != reviewed_base_ || !context_.guard.is_recorded()) review_at_ = {};
  if (context_.now < review_at_) return snapshot_if_due();
  return await(state::reading_policy, act::read_policy{branch_->history()});
}

action snapshot_keeper::list(const std::optional<policy>& recorded) {
  if (auto allowed = context_.guard.compare(recorded); !allowed) return act::finish{std::move(allowed)};
  reviewed_base_ = branch_->base().sealed();
  reviewed_point_ = branch_->has_log() || !reviewed_base_ ? branch_->tail().stored().point : reviewed_base_->from;
  return await(state::listing, act::read_chains{branch_->history()});
}

action snapshot_keeper::review(const chains& all, std::uint64_t calendar_ms) {
  chain_base& base = branch_->base();
  if (base.sealed() != reviewed_base_) return record_policy(); // a seal was stored meanwhile
  const chains::base* const found = all.base_of(reviewed_point_);
  if (found == nullptr && reviewed_base_)
    context_.reports.say("objects of the chain are missing, so a new snapshot follows");
  reviewed_base_ = found != nullptr ? std::optional(found->snapshot) : std::nullopt;
  base.listed(reviewed_base_);
  review_at_ = context_.now + review_intervals * context_.options.interval;

  const std::chrono::milliseconds keep = context_.guard.own().keep;
  if (keep == for_ever) return record_policy();
  // One clock that is ahead must not expire the archive.
  const std::uint64_t now_ms = std::min(context_.time.latest_ms(), calendar_ms);
  const auto before = [now_ms](std::chrono::milliseconds age) {
    return now_ms - std::min(now_ms, static_cast<std::uint64_t>(age.count()));
  };
  std::vector<object_name> expired = all.expired(before(keep), reviewed_point_);
  if (std::string text = removal_text(branch_->history(), expired, keep); !text.empty())
    context_.reports.say(std::move(text));
  return await(state::pruning, act::prune{branch_->history(), std::move(expired), before(upload_time_max)});
}

action snapshot_keeper::record_policy() {
  if (context_.guard.is_recorded()) return snapshot_if_due();
  return await(state::recording_policy,
               act::write_object{branch_->history(), policy_name, context_.guard.own().encode()});
}

action snapshot_keeper::snapshot_if_due() {
  const std::chrono::milliseconds every = context_.options.snapshot_every.value_or(branch_->has_log() ? 360min : 10min);
  if (branch_ != context_.current || branch_->gap() || !branch_->base().is_due(branch_->tail(), every)) return rest({});
  const object_name snapshot =
      branch_->base().begin(branch_->tail(), point_id(context_.ids.next()), !context_.options.recipients.empty());
  return await(state::storing_snapshot, act::write_snapshot{branch_->history(), snapshot, context_.time.started_ms()});
}

/// Each attempt may cost the member a snapshot, so failures lengthen the pause.
action snapshot_keeper::rest(const result<>& outcome) {
  context_.tell(duty::snapshots, outcome);
  const coro::duration interval = context_.options.interval;
  pause_ = outcome ? usual_pause() : std::clamp(2 * pause_, interval, 60 * interval);
  return await(state::pausing, act::pause{pause_});
}

} // namespace quorumd::archive
