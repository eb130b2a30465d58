#include "consensus/hotstuff/fetch_plan.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::hotstuff {
namespace {

/// After this time, a question counts as lost.
constexpr millis lost_after{10'000};
constexpr millis answer_time_max{20'000};
constexpr millis answer_time_holds{60'000};

} // namespace

millis fetch_plan::correct_asked_at() const {
  seat_set asked;
  millis latest{};
  for (const auto& [id, s] : sources_)
    if (const auto seat = members_.seat_of(id); seat && s.asked) {
      asked.set(*seat);
      latest = std::max(latest, *s.asked);
    }
  return members_.has_correct(asked) ? latest : never;
}

millis fetch_plan::free_at(const source& s) const {
  if (!s.promising) return never;
  const millis lost = std::max(lost_after, 2 * answer_time_);
  const auto last = sources_.find(last_);
  millis turn{};
  if (!s.helps && last != sources_.end() && last->second.asked)
    turn = *last->second.asked + (correct_asked_at() != never ? lost : std::max(patience_, 2 * answer_time_));
  return s.asked ? std::max(turn, *s.asked + lost) : turn;
}

node_id fetch_plan::next(millis now) {
  if (now >= measured_at_ + answer_time_holds) answer_time_ = {};
  auto at = sources_.upper_bound(last_);
  for (std::size_t left = sources_.size(); left != 0; --left, ++at) {
    if (at == sources_.end()) at = sources_.begin();
    if (free_at(at->second) > now) continue;
    at->second = {.asked = now};
    return last_ = at->first;
  }
  return {};
}

bool fetch_plan::awaits(node_id id) const {
  const auto found = sources_.find(id);
  return found != sources_.end() && found->second.asked;
}

void fetch_plan::answered(node_id id, bool helped, millis now) {
  if (const millis asked = correct_asked_at(); asked != never && now - asked > std::max(patience_, answer_time_)) {
    answer_time_ = std::min(now - asked, answer_time_max);
    measured_at_ = now;
  }
  source& s = sources_[id];
  s = {.promising = s.promising || helped || s.overtaken, .helps = helped, .asked = std::nullopt};
  for (auto& [other, each] : sources_) each.overtaken = each.overtaken || (helped && each.asked);
}

millis fetch_plan::due() const {
  millis first = never;
  for (const auto& [id, s] : sources_) first = std::min(first, free_at(s));
  return first;
}

} // namespace quorumd::hotstuff
