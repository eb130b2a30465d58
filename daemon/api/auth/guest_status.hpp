#pragma once

#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/node/keyspace/accounts/auth_view.hpp"

#include <atomic>
#include <cstdint>
#include <optional>

namespace quorumd::api {

/// Whether a connection is a guest. While authentication is on, it is one until it shows a user with a role. Guests get
/// only half of each pool that all clients share, so they cannot keep users out. Only the group knows the users, so it
/// examines the credentials.
class guest_status {
 public:
  /// `trusted`: the connection is never a guest.
  guest_status(const node::auth_view& auth, bool trusted)
      : auth_(auth)
      , has_role_(trusted) {}

  // --- from either loop ---
  [[nodiscard]] bool is_guest() const { return !has_role_.load(std::memory_order_relaxed) && auth_.has_guests(); }
  [[nodiscard]] bool is_examined() const { return examining_.load(); }

  // --- on the connection's loop ---
  /// A request shows these credentials. True: the group must examine them, and call examined().
  [[nodiscard]] bool shows(const node::credentials_ref& by) {
    if (has_role_.load(std::memory_order_relaxed) || !node::caller_of(by)) return false;
    shown_ = by;
    if (is_examined()) return false;
    const auto revision = is_guest() ? std::optional(auth_.revision()) : std::nullopt;
    if (by == judged_ && revision == judged_revision_) return false;
    judged_ = by;
    judged_revision_ = revision;
    examining_ = revision.has_value();
    return revision.has_value();
  }
  /// The credentials that were shown last. They may have come while others were examined, and a change of the users may
  /// change the verdict about them.
  [[nodiscard]] const node::credentials_ref& last_shown() const { return shown_; }

  // --- on the group's loop ---
  void examined(bool has_role) {
    has_role_ = has_role;
    examining_ = false;
  }

 private:
  const node::auth_view& auth_;
  std::atomic<bool> has_role_;
  std::atomic<bool> examining_{false};
  node::credentials_ref shown_;
  node::credentials_ref judged_;                 ///< the last ones that were examined, or needed no examination
  std::optional<std::uint64_t> judged_revision_; ///< the users' revision when they were examined
};

} // namespace quorumd::api
