#pragma once

#include "daemon/kv/store.hpp"

#include <atomic>
#include <cstdint>

namespace quorumd::node {

/// The facts about authentication that connections need without a question to the group. The group's loop writes them;
/// any loop may ask.
class auth_view {
 public:
  /// `known`: the store says what the cluster's state said at some time. A witness's store never does.
  void show(const kv::store& s, bool known, bool may_have_users) {
    known_.store(known, std::memory_order_relaxed);
    knows_users_.store(may_have_users || s.level() >= kv::auth_level, std::memory_order_relaxed);
    const bool had_accounts = s.accounts().revision() > 1 || s.level() >= kv::keyspace_level;
    has_guests_.store(s.accounts().enabled() || (!known && (may_have_users || had_accounts)),
                      std::memory_order_relaxed);
    needs_users_.store(s.accounts().enabled(), std::memory_order_relaxed);
    is_lenient_.store(known && s.is_lenient(), std::memory_order_relaxed);
    revision_.store(known ? s.accounts().revision() : UINT64_MAX, std::memory_order_relaxed);
  }

  void show_blindness(bool is) { is_blind_.store(is, std::memory_order_relaxed); }

  /// Whether this member is a witness in a cluster with keyspaces. It cannot tell which one a certificate selects.
  [[nodiscard]] bool is_blind() const { return is_blind_.load(std::memory_order_relaxed); }
  /// Whether this member knows the users. If not, needs_users() may be false although authentication is on.
  [[nodiscard]] bool known() const { return known_.load(std::memory_order_relaxed); }
  /// Whether commands must name their callers.
  [[nodiscard]] bool knows_users() const { return knows_users_.load(std::memory_order_relaxed); }
  /// Whether requests need a user, as far as this member has applied the log.
  [[nodiscard]] bool needs_users() const { return needs_users_.load(std::memory_order_relaxed); }
  /// Whether they do, or may have begun to since. A witness and a member that joins cannot tell.
  [[nodiscard]] bool has_guests() const { return has_guests_.load(std::memory_order_relaxed); }
  /// See kv::store::is_lenient(). False while it is not known.
  [[nodiscard]] bool is_lenient() const { return is_lenient_.load(std::memory_order_relaxed); }
  /// See kv::accounts::revision(). The highest number while it is not known.
  [[nodiscard]] std::uint64_t revision() const { return revision_.load(std::memory_order_relaxed); }

 private:
  std::atomic<bool> known_{false};
  std::atomic<bool> is_blind_{false};
  std::atomic<bool> knows_users_{false};
  std::atomic<bool> needs_users_{false};
  std::atomic<bool> has_guests_{false};
  std::atomic<bool> is_lenient_{false};
  std::atomic<std::uint64_t> revision_{UINT64_MAX};
};

} // namespace quorumd::node
