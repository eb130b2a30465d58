#include "daemon/node/hotstuff/pledge_board.hpp"

#include "daemon/node/hotstuff/progress_gauge.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quorumd::node {
namespace {

constexpr std::chrono::seconds pledge_every{1};
constexpr std::chrono::milliseconds fresh_for{3000};
/// A vote may wait for the write before its own.
constexpr auto slow_sync = coro::duration(progress_gauge::slow_vote) / 2;

} // namespace

bool pledge_board::can_vote() const {
  const hotstuff::core* const core = driver_.core();
  return core != nullptr && driver_.book().epoch_end().due_since() && !core->lacks_high() && core->reaches_quorum() &&
         core->members().seat_of(self_) && !clock_.waits_until() && wal_.accepting_puts() &&
         !turn_.admitted.is_closed();
}

bool pledge_board::hears(node_id member) const {
  const auto found = heard_.find(member);
  return found != heard_.end() && turn_.loop.now() < found->second.at + fresh_for;
}

coro::time_point pledge_board::due() const {
  if (awaits_disk_ || !can_vote()) return coro::time_point::max();
  return tried_for_ == driver_.book().epoch_end().due_since() ? tried_at_ + pledge_every : coro::time_point();
}

/// If the certificates have the votes of a slow disk, it sets the pace already, and the next weights are no worse.
void pledge_board::proceed() {
  if (awaits_disk_ && driver_.has_synced(tried_at_)) {
    awaits_disk_ = false;
    if (can_vote() && (turn_.loop.now() - tried_at_ < slow_sync || driver_.core()->is_in_certificate())) pledge();
  }
  if (turn_.loop.now() < due()) return;
  tried_for_ = driver_.book().epoch_end().due_since();
  tried_at_ = driver_.try_journal();
  awaits_disk_ = true;
}

void pledge_board::pledge() {
  const ledger::book& book = driver_.book();
  const std::vector<hotstuff::seat>& seats = book.anchor().members.seats;
  hotstuff::seat_set reached;
  for (std::size_t at = 0; at < seats.size(); ++at) reached[at] = seats[at].id == self_ || hears(seats[at].id);
  pledge_message m{book.epoch_end().due_since(),
                   {self_, clock_.now_ms(), static_cast<std::uint16_t>(reached.to_ulong())}};
  m.given.value = keys_.sign(ledger::pledge_text(book.chain(), m.since, m.given));
  heard_[self_] = {m, turn_.loop.now()};
  lanes_.send(lanes_.connected(), encode_side(m), wire::traffic::control);
}

/// The sender may be a block ahead, so its pledge may be for a change that is not due here yet.
void pledge_board::take(node_id from, pledge_message m) {
  m.given.member = from;
  if (driver_.core() == nullptr || !driver_.book().is_signed(m.given, m.since)) return;
  if (!hears(from)) tried_for_ = {}; // the next pledge names one more member, so it need not wait
  heard_[from] = {m, turn_.loop.now()};
}

/// A pledge may have waited in a socket, so its clock counts too. If clocks differ, the slowest member passes them on.
std::vector<ledger::pledge> pledge_board::fresh() const {
  const ledger::book& book = driver_.book();
  const std::uint64_t earliest_ms = clock_.now_ms() - std::min<std::uint64_t>(clock_.now_ms(), fresh_for.count());
  std::vector<ledger::pledge> all;
  for (const auto& [member, h] : heard_)
    if (h.said.since && h.said.since == book.epoch_end().due_since() && hears(member) &&
        h.said.given.clock_ms >= earliest_ms && book.is_recent(h.said.given.clock_ms))
      all.push_back(h.said.given);
  return all;
}

} // namespace quorumd::node
