#include "tests/sim/sites/copy_checker.hpp"

#include "tests/sim/prng.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace quorumd::sim {

std::optional<std::uint64_t> copy_checker::hash_at(const kv::store& s, revision at) const {
  const std::string end = kv::prefix_end(prefix_);
  const auto found = s.range({.key = prefix_, .range_end = end, .revision = at});
  if (!found) return std::nullopt;
  std::uint64_t hash = 0;
  for (const kv::key_value_view& one : found->kvs)
    hash = mix(mix(hash ^ kv::hash_of_text(one.key)) ^ kv::hash_of_text(one.value));
  return hash;
}

void copy_checker::home_is(const kv::store& home, coro::time_point now) {
  const std::uint64_t hash = hash_at(home, {}).value_or(0);
  if (histories_.back().rbegin()->second.hash != hash) histories_.back()[home.current()] = {hash, now};
}

void copy_checker::home_lost(revision after, bool was_wiped) {
  if (!was_wiped && followed_ == histories_.size()) ++followed_;
  const history& before = histories_.back();
  histories_.push_back(history(before.begin(), before.upper_bound(after)));
}

bool copy_checker::is_known(revision at, std::uint64_t hash) const {
  return std::ranges::any_of(std::span(histories_).first(followed_),
                             [&](const history& h) { return std::prev(h.upper_bound(at))->second.hash == hash; });
}

std::string copy_checker::copy_is(const kv::store& copy) {
  const std::string key = link::mark_key_of(prefix_);
  const auto found = copy.range({.key = key, .range_end = {}});
  const std::uint64_t hash_before = std::exchange(copy_hash_, hash_at(copy, {}).value_or(0));
  if (found->kvs.empty()) return mark_ ? "the mark of " + prefix_ + " has disappeared" : "";
  const std::string text(found->kvs.front().value);
  const std::optional<link::mark> before = std::exchange(mark_, link::mark::parse(text));
  const auto wrong = [&](const std::string& what) { return "the copy of " + prefix_ + " " + what + ": " + text; };
  if (!mark_) return wrong("has a mark that cannot be read");
  if (before && copy_hash_ != hash_before && found->kvs.front().mod_revision != copy.current())
    return wrong("has changed without its mark");
  if (mark_->home_id.empty()) { // a reset
    histories_.erase(histories_.begin(), histories_.end() - 1);
    followed_ = 1;
    return {};
  }
  // Without a mark, a link cannot know which home it had.
  if (!before || before->home_id.empty()) followed_ = histories_.size();
  if (before && mark_->revision < before->revision)
    return wrong("went back from " + std::to_string(before->revision.value()));
  if (mark_->diverged && !may_stop()) return wrong("has diverged from a home that has lost nothing");
  if (mark_->whole) return is_known(mark_->revision, copy_hash_) ? "" : wrong("is not its home's state");
  const auto earlier = mark_->whole_at ? hash_at(copy, mark_->whole_at) : std::nullopt;
  return !earlier || is_known(mark_->revision, *earlier) ? "" : wrong("was not its home's state at whole_at");
}

std::string copy_checker::check_age(revision marked, coro::duration age, coro::time_point now) const {
  const auto missing = histories_.back().upper_bound(marked);
  if (may_stop() || missing == histories_.back().end() || now - missing->second.since <= age) return {};
  const auto ms = [](coro::duration d) { return std::to_string(d / std::chrono::milliseconds(1)) + " ms"; };
  return "the copy of " + prefix_ + " passes for " + ms(age) + " old, but lacks revision " +
         std::to_string(missing->first.value()) + " from " + ms(now - missing->second.since) + " ago";
}

bool copy_checker::has_converged() const {
  const auto& [latest, its] = *histories_.back().rbegin();
  return mark_ && mark_->whole && !mark_->diverged && mark_->revision >= latest && copy_hash_ == its.hash;
}

} // namespace quorumd::sim
