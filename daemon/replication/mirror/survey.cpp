#include "daemon/replication/mirror/survey.hpp"

#include <algorithm>
#include <format>

namespace quorumd::mirror {

objection differs_at(const std::string& key) {
  return {std::format("the target's key {} differs from the source. Either a client writes to the copy, or the source "
                      "was restored from a backup",
                      key)};
}

survey survey::of(pair_walk pairs, const std::function<void()>& pulse) {
  survey s;
  for (; !pairs.done(); pairs.next(), ++s.keys) {
    pulse();
    if (!pairs.has_same_value() || (pairs.wanted()->lease() == 0 && pairs.there()->lease() != 0)) {
      s.different = pairs.name();
      return s;
    }
    if (pairs.wanted()->lease() == 0) continue;
    s.leased.push_back({.name = std::string(pairs.name()),
                        .value = pairs.wanted()->value(),
                        .lease = pairs.wanted()->lease(),
                        .created = pairs.wanted()->create_revision(),
                        .lease_there = pairs.there()->lease(),
                        .created_there = pairs.there()->create_revision()});
  }
  std::stable_sort(s.leased.begin(), s.leased.end(),
                   [](const leased_key& a, const leased_key& b) { return a.created < b.created; });
  return s;
}

std::size_t survey::well_ordered() const {
  std::size_t first_of_revision = 0;
  for (std::size_t n = 1; n < leased.size(); ++n) {
    const leased_key& a = leased[n - 1];
    const leased_key& b = leased[n];
    if (a.created != b.created) first_of_revision = n;
    if ((a.created <=> b.created) != (a.created_there <=> b.created_there)) return first_of_revision;
  }
  return leased.size();
}

bool survey::has_same_keys() const {
  // The keys of one revision of the source may need several transactions in the target.
  const auto is_misplaced = [](const leased_key& a, const leased_key& b) {
    return a.created == b.created ? a.created_there > b.created_there : a.created_there >= b.created_there;
  };
  return !different && std::adjacent_find(leased.begin(), leased.end(), is_misplaced) == leased.end();
}

bool survey::is_equal() const {
  return has_same_keys() &&
         std::all_of(leased.begin(), leased.end(), [](const leased_key& k) { return k.lease == k.lease_there; });
}

} // namespace quorumd::mirror
