#pragma once

#include "coro/boot_time.hpp"
#include "coro/task_group.hpp"
#include "daemon/replication/engine.hpp"
#include "daemon/replication/link/lineage.hpp"
#include "daemon/replication/link/mode_key.hpp"
#include "daemon/replication/link/mode_rule.hpp"
#include "daemon/replication/link/reporter.hpp"
#include "daemon/replication/link/transfer.hpp"

#include <optional>
#include <string>
#include <utility>

namespace quorumd::link {

/// Drives the engine for the copy of one prefix, in either direction. It alternates between checks and the engine's
/// steps. It holds one transaction and two pages at most, however long a cut was. Belongs to the loop. Call stop()
/// before destroying it.
class follower {
 public:
  /// `is_read`: the centre is the home.
  follower(const seams& s, const line_options& o, std::string prefix, bool is_read, reporter& reports);

  /// Adds its knowledge to the row of its prefix. The row of a copy in this cluster has the mark's already.
  void describe(client::link_row& row) const;
  [[nodiscard]] bool works() const { return rule_.mode() != client::link_mode::cut_off; }
  [[nodiscard]] bool is_refused() const { return rule_.is_refused(); }
  /// Sends the site's report over this link's connection. False: there is none.
  [[nodiscard]] bool carry(const client::site_row& report);
  [[nodiscard]] coro::task<void> stop();

 private:
  /// The time of a check.
  struct stamp {
    moment as_of;
    coro::boot_point began; ///< by this member's clock
  };

  [[nodiscard]] coro::task<void> run();
  [[nodiscard]] coro::task<void> handle_failure(trouble t);
  [[nodiscard]] coro::task<void> deliver(client::site_row report);
  void forget();
  void tell();
  /// The age of the copy by this member's clock. Unknown if the mark has another link's time.
  [[nodiscard]] std::optional<std::chrono::milliseconds> age() const;
  [[nodiscard]] coro::boot_point real_time() const { return coro::boot_now(loop_.timers().the_clock()); }

  [[nodiscard]] coro::task<void> load();
  void resume();
  [[nodiscard]] coro::task<void> check();
  [[nodiscard]] mode_rule::standing standing() const;

  [[nodiscard]] coro::task<void> advance();
  [[nodiscard]] coro::task<void> step_transfer();
  [[nodiscard]] coro::task<void> follow_changes();
  /// Hands them to the engine, and returns their size.
  [[nodiscard]] std::size_t take_changes(const client::watch_reply& news);
  [[nodiscard]] coro::task<void> write();

  coro::loop& loop_;
  coro::entropy& entropy_;
  observer& observer_;
  reporter& reports_;
  bool is_delivering_ = false;
  const coro::duration check_every_;
  const bool is_read_;
  const key_span keys_;
  cluster_end centre_;
  cluster_end own_;
  source home_;
  home_calendar calendar_;
  replica copy_;
  lineage lineage_;
  mode_key mode_key_;
  mode_rule rule_;
  std::optional<std::pair<client::link_mode, bool>> told_; ///< the mode, and whether the link was refused

  replication::engine<stamp> engine_{replication::oversized::resync};
  bool begins_anew_ = false;    ///< a write was refused since the last transfer began
  unsigned refused_writes_ = 0; ///< in a row
  cluster_id target_id_;
  std::optional<transfer> transfer_;
  coro::time_point checked_at_;
  coro::time_point next_check_;
  coro::task_group tasks_;
};

} // namespace quorumd::link
