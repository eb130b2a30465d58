#include "daemon/ledger/holdings.hpp"

#include "consensus/types/invariant.hpp"

namespace quorumd::ledger {

const holdings::holding* holdings::find(const key& k) const {
  const auto found = all_.find(k);
  return found == all_.end() ? nullptr : &found->second;
}

std::size_t holdings::count(node_id owner, kind what) const {
  const auto found = counts_.find({owner, what});
  return found == counts_.end() ? 0 : found->second;
}

std::optional<std::uint64_t> holdings::next_end(std::uint64_t after_ms) const {
  const auto next = ends_.lower_bound({after_ms + 1, key()});
  return next == ends_.end() ? std::nullopt : std::optional(next->first);
}

void holdings::add(const key& k, const holding& h) {
  if (!all_.emplace(k, h).second) return;
  ends_.emplace(h.until_ms, k);
  ++counts_[{h.owner, k.what}];
}

void holdings::renew(const key& k, std::uint64_t from_ms) {
  holding& h = all_.at(k);
  h.spared = false;
  if (from_ms + h.span_ms <= h.until_ms) return;
  ends_.erase({h.until_ms, k});
  h.until_ms = from_ms + h.span_ms;
  ends_.emplace(h.until_ms, k);
}

void holdings::erase(const key& k) {
  const auto found = all_.find(k);
  if (found == all_.end()) return;
  std::size_t& owned = counts_[{found->second.owner, k.what}];
  QUORUMD_INVARIANT(owned != 0, "each holding counts against its owner's share");
  --owned;
  ends_.erase({found->second.until_ms, k});
  all_.erase(found);
}

void holdings::revise(const std::function<void(holding&)>& change) {
  for (auto& [k, h] : all_) {
    const std::uint64_t before_ms = h.until_ms;
    change(h);
    if (h.until_ms == before_ms) continue;
    ends_.erase({before_ms, k});
    ends_.emplace(h.until_ms, k);
  }
}

bool holdings::give_up_session(node_id owner, std::uint64_t idle_since_ms) {
  std::optional<key> idlest;
  for (auto at = all_.lower_bound({kind::session, 0}); at != all_.end(); ++at) {
    const holding& h = at->second;
    if (h.owner != owner || h.until_ms - h.span_ms > idle_since_ms) continue;
    idle_since_ms = h.until_ms - h.span_ms;
    idlest = at->first;
  }
  if (!idlest) return false;
  erase(*idlest);
  add(*idlest, {});
  return true;
}

std::vector<holdings::key> holdings::take_ended(std::uint64_t time_ms, std::size_t most,
                                                std::uint64_t missed_before_ms) {
  QUORUMD_INVARIANT(ends_.size() == all_.size(), "each holding has exactly one end");
  std::vector<key> ended;
  for (; most != 0 && has_ended(time_ms); --most) {
    const key k = ends_.begin()->second;
    holding& h = all_.at(k);
    QUORUMD_INVARIANT(h.until_ms <= time_ms, "no holding ends before its time");
    if (h.spared || h.until_ms >= missed_before_ms) {
      erase(ended.emplace_back(k));
    } else {
      renew(k, time_ms);
      h.spared = true;
    }
  }
  return ended;
}

void holdings::write(hotstuff::byte_writer& to) const {
  to.count(all_.size());
  for (const auto& [k, h] : all_) to.put(k.what == kind::session, k.id, h.owner, h.span_ms, h.until_ms, h.spared);
}

holdings holdings::read(hotstuff::byte_reader& from) {
  holdings all;
  for (std::size_t n = from.count(UINT32_MAX, sizeof(std::uint64_t)); n != 0; --n) {
    key k{.what = from.next<bool>() ? kind::session : kind::lease};
    holding h;
    from.get(k.id, h.owner, h.span_ms, h.until_ms, h.spared);
    all.add(k, h);
  }
  return all;
}

} // namespace quorumd::ledger
