#pragma once

#include "daemon/ledger/charter.hpp"
#include "tests/sim/sim_network.hpp"
#include "tests/sim/sim_worker.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// All members but the liar may write it.
inline constexpr std::string_view shared_prefix = "shared/";

struct member_plan {
  host_id host = 0;
  ledger::charter_member listed; ///< its first prefix is its own
  std::shared_ptr<const hotstuff::crypto> keys;
  bool lies = false;
  bool joins = false;  ///< only the next charter has it
  bool leaves = false; ///< only the first charter has it

  [[nodiscard]] node_id id() const { return listed.id(); }
  [[nodiscard]] const std::string& name() const { return listed.name; }
  [[nodiscard]] const std::string& prefix() const { return listed.prefixes.front(); }
};

/// All parts of a run that the seed decides in advance.
struct hotstuff_plan {
  explicit hotstuff_plan(prng p);

  [[nodiscard]] const member_plan& liar() const;
  /// Null for a stranger.
  [[nodiscard]] const member_plan* find(node_id id) const;
  [[nodiscard]] bool is_correct(node_id id) const { return find(id) != nullptr && !find(id)->lies; }
  [[nodiscard]] std::string describe() const;

  std::vector<member_plan> members; ///< their hosts count from 1
  ledger::charter first;
  std::optional<ledger::charter> next;
  bool signs_really = false;
  hotstuff::millis timeout{};
  std::chrono::milliseconds calendar{}; ///< the earliest calendar, at the start
  std::chrono::milliseconds skew{};     ///< every calendar is at most this far ahead of that one
  coro::duration think_most{};          ///< between two requests of a client
  network_options network;
  worker_options disk;
};

} // namespace quorumd::sim
