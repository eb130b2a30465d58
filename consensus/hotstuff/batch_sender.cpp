#include "consensus/hotstuff/batch_sender.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::hotstuff {
namespace {

/// The origin's own copies may still arrive. So a relay sends only this much before the next receipt.
constexpr std::size_t relayed_bytes = std::size_t{512} * 1024;

} // namespace

void batch_sender::send_probe(std::vector<node_id> to) {
  if (!view_.members.names_batches || to.empty()) return;
  probe_at_ = std::min(probe_at_, view_.now + 2 * view_.timeout);
  view_.out.send_bulk(std::move(to), probe{++probes_});
}

/// A member that is far behind would drop the batches again.
void batch_sender::take_echo(node_id from, const receipt& r) {
  if (r.echo == 0 || r.echo > probes_) return;
  for (const lane_receipt& each : r.lanes)
    if (const auto l = sent_.find(each.origin); l != sent_.end())
      std::erase_if(l->second, [&](const auto& s) {
        return s.first.second == from && s.second.after_probe < r.echo && s.first.first <= each.counted + lane_window;
      });
}

void batch_sender::send_once(std::vector<node_id> to, const batch_ref& b, bool is_light) {
  lane& l = sent_[b->origin];
  std::erase_if(to, [&](node_id member) {
    const auto earlier = l.find({b->sequence, member});
    return (earlier != l.end() && earlier->second.id == b->id) || !known_.lacks(member, *b);
  });
  if (to.empty()) return;
  for (const node_id member : to) l[{b->sequence, member}] = {b->id, probes_};
  probe_at_ = std::min(probe_at_, view_.now + 2 * view_.timeout);
  is_light ? view_.out.send(std::move(to), b) : view_.out.send_bulk(std::move(to), b);
}

void batch_sender::supply(node_id to, const block& b, const batch_request& r, bool heavy) {
  for (const batch_ref& each : b.batches) {
    if (std::ranges::count(r.ids, each->id) == 0) continue;
    const batch_pool::run run = view_.pool.run_of(each->origin);
    if (heavy == (each->sequence <= run.counted + run.light)) continue;
    heavy ? send_once({to}, each, false) : view_.out.send({to}, each);
  }
}

void batch_sender::relay(node_id to, const batch_pool::run& r) {
  std::size_t sum = 0;
  for (std::size_t at = 0; at < r.batches.size() && sum < relayed_bytes; ++at) {
    if (known_.lacks(to, *r.batches[at])) sum += r.batches[at]->size();
    send_once({to}, r.batches[at], at < r.light);
  }
}

void batch_sender::look_for_losses() {
  std::erase_if(sent_, [this](const auto& l) { return !view_.members.seat_of(l.first); });
  std::vector<node_id> to = view_.others();
  std::erase_if(to, [this](node_id member) {
    return std::ranges::none_of(sent_, [&](const auto& l) {
      return std::ranges::any_of(l.second, [&](const auto& s) { return s.first.second == member; });
    });
  });
  probe_at_ = never;
  send_probe(std::move(to));
}

void batch_sender::send() {
  for (auto& [origin, l] : sent_) l.erase(l.begin(), l.lower_bound({view_.pool.counted_of(origin) + 1, node_id()}));
  if (view_.now >= probe_at_) look_for_losses();
  if (!view_.members.names_batches) return;
  const batch_pool::run own = view_.pool.run_of(view_.self);
  for (std::size_t at = 0; at < own.batches.size(); ++at) send_once(view_.others(), own.batches[at], at < own.light);
  for (const seat& s : view_.members.seats)
    for (const node_id member : known_.askers(s.id)) relay(member, view_.pool.run_of(s.id));
}

} // namespace quorumd::hotstuff
