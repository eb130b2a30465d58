#include "consensus/hotstuff/vote_watch.hpp"

#include <algorithm>

namespace quorumd::hotstuff {

bool vote_watch::is_accused(node_id id) const {
  return std::ranges::count(accusations_, id, &evidence::member) != 0;
}

void vote_watch::note(const seat& of, const vote& v) {
  std::vector<vote>& known = votes_[of.id];
  const auto same = std::ranges::find_if(known, [&](const vote& k) { return k.at == v.at && k.epoch == v.epoch; });
  if (same == known.end()) {
    if (known.size() == remembered) known.erase(known.begin());
    known.push_back(v);
  } else if (same->block == v.block || !take(of, {of.id, *same, v})) {
    *same = v; // a forged vote must not hide a later, real one
  }
}

bool vote_watch::take(const seat& against, const evidence& e) {
  if (is_accused(against.id)) return true;
  if (!notary_.verify(against.key, e)) return false;
  accusations_.push_back(e);
  new_.push_back(e);
  return true;
}

void vote_watch::keep_only(const committee& c) {
  std::erase_if(votes_, [&](const auto& v) { return !c.seat_of(v.first); });
  std::erase_if(accusations_, [&](const evidence& e) { return !c.seat_of(e.member); });
}

} // namespace quorumd::hotstuff
