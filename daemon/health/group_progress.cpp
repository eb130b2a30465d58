#include "daemon/health/group_progress.hpp"

#include "daemon/protocol/verification.hpp"

#include <algorithm>

namespace quorumd::health {

bool are_partitioned(const client::status_row& a, const client::status_row& b) {
  return std::ranges::count(a.unreached, b.id) != 0 && std::ranges::count(b.unreached, a.id) != 0;
}

bool has_backlog(const client::status_row& r) {
  return r.log_backlog_s >= client::serious_backlog_s;
}

group_progress::group_progress(std::span<const client::status_row> rows, std::size_t number)
    : rows_(rows)
    , number_(number) {
  term highest;
  for (const client::status_row& r : rows) {
    if (!reports(r)) continue;
    earlier_commit_ = std::max(earlier_commit_, number == 1 ? r.earlier_commit : r.further[number - 2].earlier_commit);
    const bool leads = number == 1 ? r.role == raft::role::leader : r.further[number - 2].leader == r.id;
    const term its = number == 1 ? r.term : r.further[number - 2].term;
    if (!leads || its < highest) continue;
    leader_ = &r;
    highest = its;
  }
}

std::vector<group_progress> group_progress::of_all(std::span<const client::status_row> rows) {
  std::vector<group_progress> all;
  for (std::size_t n = 1; n <= client::groups_in(rows); ++n) all.emplace_back(rows, n);
  return all;
}

bool group_progress::reports(const client::status_row& r) const {
  return r.error.empty() && number_ <= r.further.size() + 1;
}

bool group_progress::is_cut_off(const client::status_row& r) const {
  return leader_ != nullptr && are_partitioned(r, *leader_);
}

bool group_progress::lags(const client::status_row& r) const {
  if (!reports(r) || leader_ == nullptr || leader_ == &r || is_cut_off(r)) return false;
  return (number_ == 1 ? r.commit : r.further[number_ - 2].commit) < earlier_commit_;
}

bool group_progress::stalls() const {
  const auto helps = [this](const client::status_row& r) {
    return !r.learner && reports(r) && !has_backlog(r) && !is_cut_off(r) && !lags(r);
  };
  return std::ranges::count_if(rows_, helps) <= std::ranges::count(rows_, false, &client::status_row::learner) / 2;
}

} // namespace quorumd::health
