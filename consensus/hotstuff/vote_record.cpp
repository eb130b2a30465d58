#include "consensus/hotstuff/vote_record.hpp"

namespace quorumd::hotstuff {
namespace {

/// The votes of a distant member are a block or two behind.
constexpr std::uint64_t unanswered_max = 2;
constexpr millis suspect_for{60'000};

} // namespace

void vote_record::proposed(const committee& c, millis now) {
  std::erase_if(members_, [&](const auto& m) { return !c.seat_of(m.first); });
  for (const seat& s : c.seats)
    if (entry& e = members_[s.id]; s.weight != 0 && e.unanswered++ == 0) e.owes_since = now;
}

void vote_record::voted(node_id member) {
  if (const auto found = members_.find(member); found != members_.end()) found->second.unanswered = 0;
}

void vote_record::withheld(node_id member, millis now) {
  members_[member].suspect_until = now + suspect_for;
}

/// A timeout covers eight round trips.
bool vote_record::is_dependable(node_id member, millis now) const {
  const auto found = members_.find(member);
  if (found == members_.end()) return true;
  const entry& e = found->second;
  return now >= e.suspect_until && (e.unanswered < unanswered_max || now < e.owes_since + timeout_ / 8);
}

} // namespace quorumd::hotstuff
