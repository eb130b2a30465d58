#pragma once

#include "daemon/node/control/further_group.hpp"
#include "daemon/node/control/peer_switch.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Starts and ends the further groups of a node, and finds a keyspace in any group.
///
/// They start when the first group's roster names them and this data directory is on record there. So a directory
/// that was wiped never votes in one.
class group_set final : public keyspace_directory {
 public:
  struct seams {
    std::vector<coro::loop*> loops; ///< the groups take them in turn; the first is the first group's
    coro::loop& network_loop;
    peer_switch& peers;
    const keyspace_directory& of_first;
    std::atomic<std::size_t>& groups; ///< this class counts them
  };

  group_set(const group_commons& c, seams s, std::map<group_id, recovered_replica> recovered)
      : commons_(c)
      , seams_(std::move(s))
      , recovered_(std::move(recovered)) {}

  // --- on the first group's loop ---

  /// The board has the first group's roster. Once further groups have started, it has no effect.
  void start();
  /// Waits until the groups have applied what they recovered as committed, or the time is up: whether they have.
  [[nodiscard]] coro::task<bool> catch_up(coro::duration at_most);
  /// See group::drain(). No group starts afterwards.
  [[nodiscard]] coro::task<void> drain(coro::duration at_most);
  [[nodiscard]] coro::task<void> end();

  // --- from any loop ---

  /// Null if it does not run here, and for the first group.
  [[nodiscard]] further_group* running(group_id id) const;
  /// Why this member cannot serve the keyspaces of some further group; empty if it serves all.
  [[nodiscard]] std::string trouble() const;
  /// The running groups of that loop.
  [[nodiscard]] std::vector<group*> groups_on(const coro::loop& l) const;

  [[nodiscard]] std::optional<listing> find(std::string_view name) const override;
  [[nodiscard]] std::optional<std::string> keyspace_of_certificate(std::string_view name) const override;
  [[nodiscard]] std::optional<std::string> claim_on(std::string_view name) const override {
    return seams_.of_first.claim_on(name);
  }
  [[nodiscard]] bool has_claims() const override { return seams_.of_first.has_claims(); }
  [[nodiscard]] bool is_complete() const override;
  [[nodiscard]] std::uint64_t changes() const override;

 private:
  struct slot {
    std::unique_ptr<further_group> owner; ///< belongs to the group's loop
    std::atomic<further_group*> running{nullptr};
  };
  using step = std::function<coro::task<void>(further_group&)>;

  [[nodiscard]] coro::loop& loop_of(std::size_t number) const {
    return *seams_.loops[(number - 1) % seams_.loops.size()];
  }
  /// Runs the step for all further groups at once, each on its loop.
  coro::task<void> with_all(step s);
  coro::task<void> visit(std::size_t number, const step* s);
  coro::task<void> run_step(std::size_t number, const step* s);

  const group_commons commons_;
  const seams seams_;
  std::map<group_id, recovered_replica> recovered_; ///< until start()
  std::array<slot, wire::groups_max + 1> slots_;    ///< by number
  bool closed_ = false;
};

} // namespace quorumd::node
