#include "consensus/hotstuff/leader_relay.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::hotstuff {

void leader_relay::submitted(const batch_ref& own) {
  if (!view_.members.names_batches && view_.leader() != view_.self) view_.out.send({view_.leader()}, own);
}

void leader_relay::begin_again() {
  leader_lacks_own_ = !view_.members.names_batches;
  view_.pool.pass_again();
}

/// A batch that went only to the leader goes to all members after half a timeout, and then again and again.
millis leader_relay::share_own_at() const {
  if (view_.members.names_batches || view_.pool.waits_since(view_.self) == never) return never;
  const millis timeout = view_.pace.timeout(view_.now);
  const millis since = view_.pool.unpassed_since(view_.self);
  if (since == never) return own_shared_at_ + 2 * timeout;
  return view_.leader() == view_.self || view_.pace.reaches(view_.leader()) ? since + timeout / 2 : since;
}

/// A batch that went to all members at once is usually committed before its time comes.
millis leader_relay::pass_at(node_id origin) const {
  const millis since = view_.pool.unpassed_since(origin);
  if (since == never || !view_.pace.reaches(view_.leader())) return never;
  if (view_.members.names_batches) return since + view_.pace.timeout(view_.now) / 4;
  return origin == view_.self ? never : since;
}

void leader_relay::send() {
  if (view_.now >= share_own_at()) {
    own_shared_at_ = view_.now;
    std::vector<batch_ref> own = view_.pool.take_unpassed(view_.self);
    if (own.empty()) own = view_.pool.run_of(view_.self).batches;
    for (batch_ref& b : own) view_.out.send(view_.others(), std::move(b));
  }
  if (std::exchange(leader_lacks_own_, false) && view_.pace.reaches(view_.leader()))
    for (batch_ref& b : view_.pool.run_of(view_.self).batches) view_.out.send({view_.leader()}, std::move(b));
  for (const seat& s : view_.members.seats)
    if (view_.now >= pass_at(s.id))
      for (batch_ref& b : view_.pool.take_unpassed(s.id)) view_.out.send({view_.leader()}, std::move(b));
}

millis leader_relay::due() const {
  millis first = share_own_at();
  for (const seat& s : view_.members.seats) first = std::min(first, pass_at(s.id));
  return first;
}

} // namespace quorumd::hotstuff
