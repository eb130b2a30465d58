#include "tests/sim/sites/copy_checker.hpp"

#include "tests/sim/prng.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace quorumd::sim {

std::optional<copy_checker::content> copy_checker::content_at(const kv::store& s, revision at) const {
  const std::string end = kv::prefix_end(prefix_);
  const auto found = s.range({.key = prefix_, .range_end = end, .revision = at});
  if (!found) return std::nullopt;
  content all;
  for (const kv::key_value_view& one : found->kvs)
    all.push_back(mix(kv::hash_of_text(one.key)) ^ kv::hash_of_text(one.value));
  std::ranges::sort(all);
  return all;
}

void copy_checker::release(const content& before, const content& after) {
  std::ranges::set_difference(before, after, std::inserter(released_, released_.end()));
}

void copy_checker::home_is(const kv::store& home, coro::time_point now) {
  const content held = content_at(home, {}).value();
  const content& before = histories_.back().rbegin()->second.held;
  release(before, held);
  if (before != held) histories_.back()[home.current()] = {held, now};
  if (const kv::timeline_id t = home.timelines().of(home.current()); t && !earlier_timelines_.contains(t))
    timelines_.insert(t);
  const auto accepted = home.range({.key = link::acceptance_keys, .range_end = {}});
  if (accepted->kvs.empty() || accepted->kvs.front().mod_revision != home.current()) return;
  for (const history& h : histories_) release(h.rbegin()->second.held, held);
}

void copy_checker::home_lost(std::size_t losses, revision after, coro::time_point now) {
  earlier_timelines_.merge(std::exchange(timelines_, {}));
  const history& before = histories_.at(losses);
  histories_.push_back(history(before.begin(), before.upper_bound(after)));
  if (losses + 2 == histories_.size()) return;
  for (auto& [at, s] : histories_.back()) s.since = now; // no link could read this history while it was set aside
}

bool copy_checker::is_known(revision at, const content& held) const {
  return std::ranges::any_of(std::span(histories_).last(may_stop() ? histories_.size() : 1),
                             [&](const history& h) { return std::prev(h.upper_bound(at))->second.held == held; });
}

std::string copy_checker::copy_is(const kv::store& copy) {
  const std::string key = link::mark_key_of(prefix_);
  const auto found = copy.range({.key = key, .range_end = {}});
  const content held_before = std::exchange(held_, content_at(copy, {}).value());
  const bool may_go_back = may_stop();
  if (found->kvs.empty()) return mark_ ? "the mark of " + prefix_ + " has disappeared" : "";
  const std::string text(found->kvs.front().value);
  const std::optional<link::mark> before = std::exchange(mark_, link::mark::parse(text));
  const auto wrong = [&](const std::string& what) { return "the copy of " + prefix_ + " " + what + ": " + text; };
  if (!mark_) return wrong("has a mark that cannot be read");
  if (before && held_ != held_before && found->kvs.front().mod_revision != copy.current())
    return wrong("has changed without its mark");
  if (mark_->home_id.empty()) { // a reset
    release(held_, {});
    return {};
  }
  for (const std::uint64_t value : held_before)
    if (!std::ranges::binary_search(held_, value) && !released_.contains(value))
      return wrong("has dropped a value that its home never deleted or replaced");
  // An operator's acceptance lets the copy begin again, and it shows no revision meanwhile.
  const bool begins_again = before && !mark_->revision && mark_->accepted_ms > before->accepted_ms;
  if (before && !may_go_back && !begins_again && mark_->revision < before->revision)
    return wrong("went back from " + std::to_string(before->revision.value()));
  if (mark_->diverged && !may_stop()) return wrong("has diverged from a home that has lost nothing");
  if (mark_->whole) return is_known(mark_->revision, held_) ? "" : wrong("is not its home's state");
  const auto earlier = mark_->whole_at ? content_at(copy, mark_->whole_at) : std::nullopt;
  return !earlier || is_known(mark_->revision, *earlier) ? "" : wrong("was not its home's state at whole_at");
}

std::string copy_checker::check_age(revision marked, coro::duration age, coro::time_point now) const {
  const auto missing = histories_.back().upper_bound(marked);
  if (may_stop() || missing == histories_.back().end() || now - missing->second.since <= age) return {};
  const auto ms = [](coro::duration d) { return std::to_string(d / std::chrono::milliseconds(1)) + " ms"; };
  return "the copy of " + prefix_ + " passes for " + ms(age) + " old, but lacks revision " +
         std::to_string(missing->first.value()) + " from " + ms(now - missing->second.since) + " ago";
}

bool copy_checker::has_lost_its_proof(const kv::store& home) const {
  constexpr kv::timeline_id unnamed(UINT64_MAX);
  if (!mark_ || mark_->changed.timeline != unnamed || home.timelines().all().empty()) return false;
  const history& present = histories_.back();
  const state& at_election = std::prev(present.lower_bound(home.timelines().all().back().first))->second;
  return held_ != at_election.held && held_ != present.rbegin()->second.held;
}

bool copy_checker::has_converged() const {
  const auto& [latest, its] = *histories_.back().rbegin();
  return mark_ && mark_->whole && !mark_->diverged && mark_->revision >= latest && held_ == its.held;
}

} // namespace quorumd::sim
