#include "consensus/hotstuff/fetch_plan.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::hotstuff {
namespace {

/// After this time, a question counts as lost.
constexpr millis lost_after{10'000};

} // namespace

millis fetch_plan::free_at(const source& s) const {
  if (!s.promising) return never;
  const auto last = sources_.find(last_);
  const millis turn =
      !s.helps && last != sources_.end() && last->second.asked ? *last->second.asked + patience_ : millis();
  return s.asked ? std::max(turn, *s.asked + lost_after) : turn;
}

node_id fetch_plan::next(millis now) {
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

void fetch_plan::answered(node_id id, bool helped) {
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
