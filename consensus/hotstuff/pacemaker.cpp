#include "consensus/hotstuff/pacemaker.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace quorumd::hotstuff {

void pacemaker::enter(view_number v, std::optional<timeout_certificate> opener, millis now) {
  view_ = v;
  entered_ = now;
  opener_ = std::move(opener);
  reports_.clear();
  tell_all_at_ = never;
}

seat_set pacemaker::timed_out() const {
  seat_set all;
  for (const auto& [seat, r] : reports_) all.set(seat);
  return all;
}

timeout_certificate pacemaker::certify() const {
  timeout_certificate t{.view = view_, .reports = {}};
  for (const auto& [seat, r] : reports_) t.reports.push_back(r);
  return t;
}

int pacemaker::doublings(millis now) const {
  return doublings_ - static_cast<int>(std::min<millis::rep>((now - changed_) / calm, doublings_));
}

millis pacemaker::timeout(millis now) const {
  return std::min(least_ * (1 << doublings(now)), std::max(least_, timeout_max));
}

void pacemaker::failed(millis now) {
  doublings_ = doublings(now) + (timeout(now) < timeout_max ? 1 : 0);
  changed_ = now;
}

millis pacemaker::lost_at(node_id id) const {
  const auto found = lost_at_.find(id);
  return found == lost_at_.end() ? millis() : found->second;
}

void pacemaker::count_streams(const committee& c, node_id self, millis now) {
  seat_set reached;
  for (std::size_t at = 0; at < c.seats.size(); ++at) reached[at] = c.seats[at].id == self || reaches(c.seats[at].id);
  quorum_since_ = c.is_quorum(reached) ? std::min(quorum_since_, now) : never;
}

millis pacemaker::batch_deadline(millis since, millis now) const {
  const millis from = std::max({since, entered_, quorum_since_});
  return from == never ? never : from + timeout(now);
}

millis pacemaker::stream_deadline(node_id leader) const {
  const millis from = std::max(lost_at(leader), quorum_since_);
  return from == never ? never : from + least_;
}

} // namespace quorumd::hotstuff
