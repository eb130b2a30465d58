#pragma once

#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/api/session/session_context.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace quorumd::api {

/// Decides whether a connection may take a further request, by the counts of its budget (budget.hpp).
///
/// A protocol first asks has_memory() and has_slot(), and stops taking requests while they fail. That is backpressure,
/// and the client sees no error. If the shared pools have no slot for a request that was taken, it is refused as
/// overloaded. A function that returns false or nothing has refused the request `id` already.
///
/// A lease must not end because other requests fill the pools. So renewals have slots and memory of their own. Beyond
/// those, they count like any request.
///
/// Guests (see guest_status) get only half of each shared pool, so they cannot keep users out. Belongs to the
/// connection's loop.
class admission_control {
 public:
  /// The slot of a request or a long call that the connection's loop answers itself. The connection lives at least as
  /// long as the slot is held.
  class ticket {
   public:
    ticket(const session_context& s, reservation slot, reservation memory)
        : session_(s)
        , slot_(std::move(slot))
        , memory_(std::move(memory)) {}
    ticket(const ticket&) = delete;
    ticket& operator=(const ticket&) = delete;
    ~ticket() { release(); }
    /// For a callback, because its last copy may be destroyed on another loop.
    void release();

   private:
    const session_context& session_;
    reservation slot_;
    reservation memory_;
  };

  /// A long call that the group's loop ends with reply_outbox::release(). It must release the memory before that.
  struct long_call_slot {
    node::reply_to to;
    reservation memory;
  };

  admission_control(const session_context& s, reply_outbox& outbox)
      : session_(s)
      , budget_(s.budget)
      , outbox_(outbox) {}

  // --- backpressure ---
  /// False: the client's requests or replies take its whole share.
  [[nodiscard]] bool has_bytes() const;
  /// The same for a request that may be a renewal. It is also false if a renewal could be refused.
  [[nodiscard]] bool has_memory() const;
  /// An eighth of the connection's slots stays for further steps of calls that need several.
  [[nodiscard]] bool has_slot() const {
    return budget_.requests.used() < session_.options.inflight_max - session_.options.inflight_max / 8;
  }
  /// Whether a renewal may be taken although has_memory() or has_slot() fails.
  [[nodiscard]] bool may_renew() const { return has_renewal_slot(1) && has_reply_memory(); }
  /// Whether guests are short of capacity, and the group is about to say whether this client is one.
  [[nodiscard]] bool awaits_authorization() const;
  /// The part of a shared pool that this client may still take.
  [[nodiscard]] std::size_t available_in(const pool& p) const { return p.available(quarters_for_users()); }
  /// Whether so many more bytes may be received for an incomplete request.
  [[nodiscard]] bool may_buffer(std::size_t more);
  /// Raises the memory of a request that is not yet taken. False: it stays as it was.
  [[nodiscard]] bool buffer(reservation& held, std::size_t more, bool is_renewal);
  /// Whether the client took more than the guests' share while it was examined, and has turned out to be a guest.
  [[nodiscard]] bool has_overdrawn() const {
    return has_borrowed_ && !session_.guest.is_examined() && session_.guest.is_guest();
  }

  // --- requests that the group answers; their reply_batch returns the slots and the bytes ---
  /// A closed `default` serves only requests that are `for_all`.
  [[nodiscard]] bool admit(std::uint64_t id, bool urgent = false, bool for_all = false);
  [[nodiscard]] bool admit_renewal(std::uint64_t id);
  /// For a request that continues an answer. It may exceed the limits.
  void admit_continuation() { slots_.grow(1); }
  /// Counts the memory of the request that was admitted last. Returns its reply_to::held_bytes, which is 0 only for a
  /// renewal in a slot of its own.
  [[nodiscard]] std::size_t add_request_bytes(std::size_t bytes);
  /// A long call takes `bytes` of the memory for watches, and none of the slots for requests.
  [[nodiscard]] std::optional<long_call_slot> admit_long_call(std::uint64_t id, std::size_t bytes);
  /// Keeps the connection alive until reply_outbox::release().
  [[nodiscard]] node::reply_to pin();
  void answered(const reply_batch& batch);

  // --- requests that this loop answers ---
  [[nodiscard]] std::shared_ptr<ticket> admit_local(std::uint64_t id);
  [[nodiscard]] std::shared_ptr<ticket> admit_local_long_call(std::uint64_t id, std::size_t bytes);

  /// The requests since the last call, also refused ones.
  [[nodiscard]] std::size_t take_arrived() { return std::exchange(arrived_, 0); }
  [[nodiscard]] bool has_requests() const { return budget_.requests.used() != 0 || renewals_; }
  [[nodiscard]] bool idle() const { return !has_requests() && budget_.long_calls.used() == 0; }

 private:
  [[nodiscard]] bool keyspace_admits(std::uint64_t id, bool for_all) const;
  /// The quarters of each shared pool that this client must leave free.
  [[nodiscard]] std::size_t quarters_for_users() const { return session_.guest.is_guest() ? 2 : 0; }
  [[nodiscard]] bool is_within_share(const pool& own, const pool& shared) const;
  [[nodiscard]] bool has_reply_memory() const;
  /// So many more quarters of the pool must stay free. Those who ask early need one, because other loops go on.
  [[nodiscard]] bool has_renewal_slot(std::size_t spare_quarters) const;
  [[nodiscard]] bool take_slot(reservation& into, std::uint64_t id, bool urgent, bool for_all);
  [[nodiscard]] bool long_call_fits(std::uint64_t id, std::size_t bytes) const;

  const session_context& session_;
  connection_budget& budget_;
  reply_outbox& outbox_;
  // The sums over everything that the group has yet to answer.
  reservation slots_{budget_.requests};
  reservation request_bytes_{budget_.request_bytes};
  reservation renewals_{budget_.renewals};
  reservation long_calls_{budget_.long_calls};
  std::size_t arrived_ = 0;
  bool is_last_in_renewal_slot_ = false; ///< from admit_renewal() to add_request_bytes()
  bool has_borrowed_ = false;            ///< see has_overdrawn()
};

} // namespace quorumd::api
