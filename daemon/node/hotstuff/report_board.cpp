#include "daemon/node/hotstuff/report_board.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::node {

template <class Says>
bool report_board::has_correct(const hotstuff::committee& c, const Says& says) const {
  hotstuff::seat_set some;
  for (const auto& [id, report] : reports_)
    if (const auto seat = c.seat_of(id); seat && says(report)) some.set(*seat);
  return c.has_correct(some);
}

std::optional<vouched_snapshot> report_board::vouched(const ledger::charter& c, hotstuff::block_height needed,
                                                      hotstuff::block_height least) const {
  std::optional<vouched_snapshot> best;
  for (const auto& [first, candidate] : reports_) {
    if (!candidate.snapshot || candidate.log_begins <= needed) continue;
    const snapshot_summary s = candidate.snapshot->summary;
    if (s.height < std::max(needed, least) || (best && best->summary.height >= s.height)) continue;
    const auto has_it = [&](const member_report& r) { return r.snapshot && r.snapshot->summary == s; };
    bool is_vouched = false;
    for (std::size_t row = 0; row < c.weights.size() && !is_vouched; ++row)
      is_vouched = has_correct({.epoch = {}, .seats = c.seats_in(row)},
                               [&](const member_report& r) { return has_it(r) && r.log_begins > needed; });
    if (!is_vouched) continue;
    best = sources_of(s);
  }
  return best;
}

/// A file is hardly larger than its content, so a liar cannot fill the disk.
vouched_snapshot report_board::sources_of(const snapshot_summary& s) const {
  vouched_snapshot found{s, {}};
  for (const auto& [id, r] : reports_)
    if (r.snapshot && r.snapshot->summary == s && r.snapshot->file_bytes / 3 <= s.content_bytes + snapshot_piece_bytes)
      found.sources.emplace_back(id, r.snapshot->file_bytes);
  return found;
}

report_board::verdict report_board::judge(const hotstuff::committee& c, const std::deque<block_mark>& own_marks,
                                          const std::optional<kept_snapshot>& own_snapshot) const {
  verdict found = verdict::unknown;
  for (const auto& each : reports_) {
    const member_report& one = each.second;
    for (const block_mark& mark : one.marks) {
      const auto own = std::ranges::find(own_marks, mark.height, &block_mark::height);
      if (own == own_marks.end() ||
          !has_correct(c, [&](const member_report& r) { return std::ranges::count(r.marks, mark) != 0; }))
        continue;
      if (own->hash != mark.hash) return verdict::corrupt;
      found = verdict::sound;
    }
    const auto agrees = [&](const member_report& r) {
      return r.snapshot && r.snapshot->summary == one.snapshot->summary;
    };
    if (own_snapshot && one.snapshot && one.snapshot->summary.height == own_snapshot->summary.height &&
        one.snapshot->summary != own_snapshot->summary && has_correct(c, agrees))
      return verdict::corrupt;
  }
  return found;
}

} // namespace quorumd::node
