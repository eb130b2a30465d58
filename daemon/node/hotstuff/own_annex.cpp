#include "daemon/node/hotstuff/own_annex.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <string>
#include <utility>

namespace quorumd::node {
namespace {

constexpr hotstuff::millis last_commit_within{1000};
// If an annex has not had its effect:
constexpr std::chrono::milliseconds annex_retry_after{50};
constexpr std::chrono::seconds rejoin_retry_after{1};

} // namespace

void own_annex::observe() {
  const hotstuff::core& core = *driver_.core();
  std::optional<ledger::lonely_timeout> now;
  if (core.has_timed_out()) now = {core.members().epoch, core.view()};
  if (std::exchange(timed_out_, now) != now) timed_out_since_ = loop_.now();
  // A slow disk leaves gaps between its pledges, so only a gap after the batch's commit asks for another batch.
  if (!enough_pledges().empty())
    enough_since_ms_ = std::min(enough_since_ms_.value_or(UINT64_MAX), clock_.now_ms());
  else if (enough_since_ms_ <= driver_.book().clock_of(self_))
    enough_since_ms_.reset();
}

std::vector<ledger::pledge> own_annex::enough_pledges() const {
  if (!driver_.book().epoch_end().due_since()) return {};
  std::vector<ledger::pledge> all = pledges_.fresh();
  return driver_.book().are_enough(all) ? all : std::vector<ledger::pledge>();
}

/// During an outage, the pledges would grow old in the batch. So one without them must commit first. An earlier batch
/// proves nothing, because the outage may have begun before the last pledge arrived.
bool own_annex::commits() const {
  return enough_since_ms_ && driver_.book().clock_of(self_) >= *enough_since_ms_ &&
         driver_.now() < driver_.core()->committed_at() + last_commit_within;
}

/// The others time out within a timeout if the leader has really failed.
coro::time_point own_annex::rejoins_from() const {
  const hotstuff::core& core = *driver_.core();
  const ledger::book& book = driver_.book();
  const bool asks = timed_out_ && book.in_force()->level >= ledger::pledge_level &&
                    !book.epoch_end().rejoin_due_ms(core.view()) &&
                    (core.leads() || lanes_.is_connected(core.leader()));
  return asks ? timed_out_since_ + 2 * core.current_timeout() : coro::time_point::max();
}

coro::time_point own_annex::due() const {
  if (driver_.book().needs_endorsement_of(self_) || !enough_pledges().empty()) return said_at_ + annex_retry_after;
  return std::max(said_at_ + rejoin_retry_after, rejoins_from());
}

ledger::annex own_annex::take() {
  const ledger::book& book = driver_.book();
  ledger::annex a;
  if (commits()) a.pledges = enough_pledges();
  if (!a.pledges.empty()) a.pledged_for = book.epoch_end().due_since();
  if (const auto successor = book.needs_endorsement_of(self_)) {
    const hotstuff::crypto& keys = keys_;
    const std::string text = ledger::endorsement_text(keys.hash(ledger::encode(*book.in_force())), *successor);
    a.endorsement = keys.sign(std::as_bytes(std::span(text)));
  }
  if (loop_.now() >= rejoins_from()) a.rejoins = timed_out_;
  if (a != ledger::annex()) said_at_ = loop_.now();
  return a;
}

} // namespace quorumd::node
