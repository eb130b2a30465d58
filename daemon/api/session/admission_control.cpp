#include "daemon/api/session/admission_control.hpp"

namespace quorumd::api {

bool admission_control::is_welcome(std::uint64_t id, bool for_all) const {
  const keyspace_pass::refusal no =
      session_.pass ? session_.pass->objection_to_request(for_all) : keyspace_pass::refusal();
  if (no.text != nullptr) session_.protocol->refuse(id, no.code, no.text);
  return no.text == nullptr;
}

bool admission_control::admit(std::uint64_t id, bool urgent, bool for_all) {
  ++arrived_;
  if (!is_welcome(id, for_all)) return false;
  const bool within_share = inflight_ == 0 || !session_.guest.is_guest() || session_.limiter.has_place_for_guests();
  if (inflight_ < session_.options.inflight_max && within_share && session_.limiter.enter(urgent)) {
    ++inflight_;
    return true;
  }
  session_.protocol->refuse(id, node::request_errc::overloaded, node::describe(node::request_errc::overloaded));
  return false;
}

void admission_control::admit_again() {
  session_.limiter.enter_again();
  ++inflight_;
}

bool admission_control::admit_lasting(std::uint64_t id, std::size_t held) {
  if (held > budget_.left_in(session_.memory.watches)) {
    session_.protocol->refuse(
        id, node::request_errc::overloaded,
        session_.node.keyspace_id()
            ? "the watches and waiting calls of this keyspace use all memory that this member allows them"
            : "the watches and waiting calls of all clients use all memory that limits.watches_bytes_max allows");
    return false;
  }
  session_.memory.watches.take(held);
  ++lasting_;
  return true;
}

std::optional<node::reply_to> admission_control::hold_place(std::uint64_t id, std::size_t held) {
  if (!is_welcome(id, false) || !admit_lasting(id, held)) return std::nullopt;
  return node::reply_to{
      .sink = &sink_, .slot = reply_outbox::lasting_slot, .id = id, .held_bytes = static_cast<std::uint32_t>(held)};
}

node::reply_to admission_control::pin() {
  ++lasting_;
  return {.sink = &sink_, .slot = reply_outbox::lasting_slot};
}

void admission_control::release(const answered& came) {
  inflight_ -= came.requests;
  lasting_ -= came.lasting;
  session_.limiter.leave(came.requests);
}

void admission_control::leave_place() {
  --inflight_;
  session_.limiter.leave(1);
  session_.connection.room_came();
}

bool admission_control::take_lasting_place(std::uint64_t id, std::size_t held) {
  return is_welcome(id, true) && admit_lasting(id, held); // each of its steps is a request
}

void admission_control::leave_lasting_place(std::size_t held) {
  session_.memory.watches.give(held);
  --lasting_;
  session_.connection.room_came();
}

bool admission_control::awaits_its_standing() const {
  constexpr std::size_t lasting_call_bytes = std::size_t{16} * 1024; // more than the usual one takes
  return session_.guest.is_examined() &&
         (budget_.left_in(session_.memory.watches) < lasting_call_bytes || !session_.limiter.has_place_for_guests());
}

} // namespace quorumd::api
