#include "consensus/hotstuff/committee.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>

namespace quorumd::hotstuff {

std::optional<std::size_t> committee::seat_of(node_id id) const {
  const auto found = std::ranges::find(seats, id, &seat::id);
  return found == seats.end() ? std::nullopt : std::optional(static_cast<std::size_t>(found - seats.begin()));
}

std::size_t committee::leader_seat(view_number v) const {
  const auto voters = std::ranges::count_if(seats, [](const seat& s) { return s.weight != 0; });
  QUORUMD_INVARIANT(voters != 0, "a committee has a member with a weight");
  std::uint64_t skipped = v.prev().value() % static_cast<std::uint64_t>(voters);
  for (std::size_t at = first_leader % seats.size();; at = (at + 1) % seats.size())
    if (seats[at].weight != 0 && skipped-- == 0) return at;
}

std::uint64_t committee::weight_of(seat_set some) const {
  std::uint64_t sum = 0;
  for (std::size_t at = 0; at < seats.size(); ++at) sum += some[at] ? seats[at].weight : 0;
  return sum;
}

bool committee::is_quorum(std::uint64_t weight) const {
  return 3 * weight > 2 * total();
}

} // namespace quorumd::hotstuff
