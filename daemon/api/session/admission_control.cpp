#include "daemon/api/session/admission_control.hpp"

#include <algorithm>

namespace quorumd::api {
namespace {

/// Each client may hold so much although others use all memory. It is enough for health and status.
constexpr std::size_t assured_bytes = 1024;
/// The same for requests that are being received. It is enough to log in.
constexpr std::size_t assured_buffered_bytes = 4096;
/// Requests for health and status have so many further slots, so they are answered when all others are refused.
constexpr std::size_t urgent_slots = 64;

} // namespace

void admission_control::ticket::release() {
  if (!slot_) return;
  session_.loop.assert_here();
  slot_.release();
  memory_.release();
  session_.connection.capacity_freed();
}

bool admission_control::is_within_share(const pool& own, const pool& shared) const {
  const std::size_t used = own.used();
  return used < assured_bytes || (used < own.own_limit() && used < available_in(shared));
}

bool admission_control::has_reply_memory() const {
  if (is_within_share(budget_.reply_bytes, budget_.shared.reply_bytes)) return true;
  return outbox_.backpressure().has_headroom() &&
         (!session_.guest.is_guest() || available_in(budget_.shared.reply_bytes) != 0);
}

bool admission_control::has_bytes() const {
  return is_within_share(budget_.request_bytes, budget_.shared.request_bytes) && has_reply_memory();
}

bool admission_control::has_memory() const {
  return (has_renewal_slot(1) || budget_.shared.requests.available(quarters_for_users() + 1) != 0) && has_bytes();
}

/// Each connection has one.
bool admission_control::has_renewal_slot(std::size_t spare_quarters) const {
  return !renewals_ || renewals_.amount() < budget_.shared.renewals.available(quarters_for_users() + spare_quarters);
}

bool admission_control::awaits_authorization() const {
  constexpr std::size_t long_call_bytes = std::size_t{16} * 1024; // more than the usual one takes
  return session_.guest.is_examined() &&
         (available_in(budget_.shared.watch_bytes) < long_call_bytes || budget_.shared.requests.available(2) == 0);
}

bool admission_control::may_buffer(std::size_t more) {
  if (budget_.buffered_bytes.used() + more <= assured_buffered_bytes) return true;
  const pool& shared = budget_.shared.request_bytes;
  const bool is_examined = session_.guest.is_examined(); // first, because the verdict may come meanwhile
  if (more <= available_in(shared)) return true;
  // A user's first request arrives together with its token. So a client that is being examined must leave only a
  // quarter.
  if (!is_examined || more > shared.available(1)) return false;
  has_borrowed_ = true;
  return true;
}

/// A stream of renewals may move between the two pools, so all its bytes are counted anew.
bool admission_control::buffer(reservation& held, std::size_t more, bool is_renewal) {
  const std::size_t before = held.amount();
  const std::size_t total = before + more;
  held.release();
  if (may_buffer(total)) {
    held = budget_.buffered_bytes.reserve(total);
    return true;
  }
  const std::size_t own = budget_.renewal_bytes.used() + total;
  if (is_renewal && own <= std::max(assured_buffered_bytes, available_in(budget_.shared.renewal_bytes) / 2)) {
    held = budget_.renewal_bytes.reserve(total);
    return true;
  }
  held.resize(before);
  return false;
}

bool admission_control::keyspace_admits(std::uint64_t id, bool for_all) const {
  session_.loop.assert_here();
  if (!session_.pass) return true;
  const auto no = session_.pass->objection_to_request(for_all);
  if (!no) return true;
  const bool others_may_know = no == route_fault::admission_unknown;
  session_.protocol->refuse(id, others_may_know ? node::request_errc::not_leader : node::request_errc::refused,
                            describe(*no));
  return false;
}

bool admission_control::take_slot(reservation& into, std::uint64_t id, bool urgent, bool for_all) {
  ++arrived_;
  if (!keyspace_admits(id, for_all)) return false;
  const bool within_share = !has_requests() || !session_.guest.is_guest() || available_in(budget_.shared.requests) != 0;
  if (within_share && !budget_.requests.is_full() && into.try_grow(urgent ? urgent_slots : 0)) return true;
  session_.protocol->refuse(id, node::request_errc::overloaded, node::describe(node::request_errc::overloaded));
  return false;
}

bool admission_control::admit(std::uint64_t id, bool urgent, bool for_all) {
  return take_slot(slots_, id, urgent, for_all);
}

bool admission_control::admit_renewal(std::uint64_t id) {
  if (!has_renewal_slot(0)) return admit(id);
  ++arrived_;
  if (!keyspace_admits(id, false)) return false;
  renewals_.grow(1);
  is_last_in_renewal_slot_ = true;
  return true;
}

std::size_t admission_control::add_request_bytes(std::size_t bytes) {
  QUORUMD_INVARIANT(bytes != 0, "only a renewal holds no bytes");
  if (std::exchange(is_last_in_renewal_slot_, false)) return 0;
  request_bytes_.grow(bytes);
  return bytes;
}

std::shared_ptr<admission_control::ticket> admission_control::admit_local(std::uint64_t id) {
  reservation slot(budget_.requests);
  if (!take_slot(slot, id, false, true)) return nullptr;
  return std::make_shared<ticket>(session_, std::move(slot), reservation());
}

bool admission_control::long_call_fits(std::uint64_t id, std::size_t bytes) const {
  if (bytes <= available_in(budget_.shared.watch_bytes)) return true;
  session_.protocol->refuse(
      id, node::request_errc::overloaded,
      session_.node.keyspace_id()
          ? "the watches and waiting calls of this keyspace use all memory that this member allows them"
          : "the watches and waiting calls of all clients use all memory that limits.watches_bytes_max allows");
  return false;
}

std::optional<admission_control::long_call_slot> admission_control::admit_long_call(std::uint64_t id,
                                                                                    std::size_t bytes) {
  if (!keyspace_admits(id, false) || !long_call_fits(id, bytes)) return std::nullopt;
  long_call_slot slot{.to = pin(), .memory = budget_.shared.watch_bytes.reserve(bytes)};
  slot.to.id = id;
  return slot;
}

/// A closed `default` admits the call, and refuses each of its steps.
std::shared_ptr<admission_control::ticket> admission_control::admit_local_long_call(std::uint64_t id,
                                                                                    std::size_t bytes) {
  if (!keyspace_admits(id, true) || !long_call_fits(id, bytes)) return nullptr;
  return std::make_shared<ticket>(session_, budget_.long_calls.reserve(1), budget_.shared.watch_bytes.reserve(bytes));
}

node::reply_to admission_control::pin() {
  long_calls_.grow(1);
  return {.sink = &outbox_, .slot = reply_outbox::long_call_slot};
}

void admission_control::answered(const reply_batch& batch) {
  slots_.shrink(batch.requests - batch.renewals);
  renewals_.shrink(batch.renewals);
  request_bytes_.shrink(batch.request_bytes);
  long_calls_.shrink(batch.long_calls);
  QUORUMD_INVARIANT(slots_ || !request_bytes_, "the last answer returns the last bytes of requests");
}

} // namespace quorumd::api
