#pragma once

#include "daemon/replication/engine.hpp"
#include "daemon/replication/mirror/change_feed.hpp"
#include "daemon/replication/standby/promotion.hpp"
#include "daemon/replication/standby/standby_keys.hpp"

#include <cstdint>
#include <optional>

namespace quorumd::standby {

/// Carries out the engine's steps for a standby, and gives the time between them to the copy, the verifier and a
/// promotion. All that it must remember is in the standby, so it can be killed at any time, and several can run.
class replicator {
 public:
  replicator(const plan& p, standby_client& target)
      : plan_(p)
      , target_(target) {}

  /// Returns once the standby is promoted.
  void run();

 private:
  /// Its times are Unix milliseconds.
  using engine = replication::engine<std::uint64_t, source_changes>;

  [[nodiscard]] bool is_promoted() const;
  void replicate();
  void advance();
  void resume();
  void wait_for_other_replicator();
  void meet_obstacle(const std::string& why, coro::time_point attempted);
  void wait_out_obstacle();
  void clear_obstacle();
  void begin_copy();
  void follow();
  void write();
  [[nodiscard]] bool read_feed(coro::duration timeout);
  void check_source();
  void note_sighting(const sighting& seen, std::uint64_t before_ms);
  void heartbeat();
  [[noreturn]] void stop(const stopped& why);

  const plan& plan_;
  standby_client& target_;
  mirror::key_span source_{plan_.from};
  lease_table leases_{source_.cluster(), target_};
  standby_keys keys_{source_.cluster(), target_, leases_};
  verifier verifier_{source_.cluster(), target_};
  lineage lineage_{source_, target_, verifier_};
  account_copy accounts_{source_.cluster(), target_, plan_.scratch};
  promotion promotion_{plan_, {source_, target_, lineage_, verifier_, leases_, accounts_}};

  engine engine_{replication::oversized::write};
  std::optional<mirror::change_feed> feed_;
  revision fed_;              ///< the revision of the feed's last event
  bool must_copy_ = false;    ///< no watch brings the next revision
  bool has_claimed_ = false;  ///< this process has sent a step
  std::uint64_t judged_ = 0;  ///< the source's interruptions when its history was last judged
  coro::time_point turn_due_; ///< when the work besides the feed gets its turn
  coro::time_point next_heartbeat_;
  coro::time_point next_reconciliation_;
  coro::time_point moved_; ///< when the feed last had a message, or nothing to tell
  coro::duration watch_timeout_ = plan_.from.timeout;
  std::uint64_t steps_before_ = 0; ///< those of an earlier standby in this keyspace

  std::uint64_t yielded_after_ = 0; ///< its own steps when it last gave way to another replicator

  revision copy_from_;   ///< after an obstacle, the copy waits for this revision, which may have deleted the cause
  std::string obstacle_; ///< the latest one
  std::optional<coro::time_point> retry_due_; ///< while it waits that out
  coro::duration retry_pause_{};
};

} // namespace quorumd::standby
