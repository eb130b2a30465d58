#pragma once

#include "coro/event.hpp"
#include "coro/task_group.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/marks/mark.hpp"
#include "daemon/replication/link/options.hpp"
#include "daemon/replication/link/reporter.hpp"
#include "daemon/replication/link/survey.hpp"

#include <map>
#include <memory>

namespace quorumd::link {

class follower;

/// The links of one member: a follower for each prefix of the options that it runs. The leader always tries. Another
/// member stands in while the link works on no member before it. Two followers of one prefix do no harm, so this needs
/// no lock. Without prefixes it does nothing. Belongs to the loop. If it was started, call stop() before destroying it.
class links {
 public:
  explicit links(const seams& s);
  ~links();

  void start();
  /// The followers of prefixes that stay continue, unless the line's options change.
  void configure(options o);
  void set_leading(bool leads);
  /// The copies in the store, which belongs to this loop, and the prefixes of the options. Without a leader no lease
  /// ends, so the mode keys are stale. For `free_bytes` see kv::copy_limits.
  [[nodiscard]] client::links_reply report(const kv::store& s, const moment& now, bool leaderless = false,
                                           std::uint64_t free_bytes = UINT64_MAX) const;
  [[nodiscard]] coro::task<void> stop();

 private:
  /// The task that watches the site's links, with its connection to this member.
  struct monitor {
    monitor(const seams& s, const line_options& o)
        : own(s, o, false)
        , task(s.loop) {}
    cluster_end own;
    coro::task_group task;
  };

  [[nodiscard]] coro::task<void> run();
  [[nodiscard]] std::vector<direction> directions() const;
  [[nodiscard]] std::vector<direction> wanted() const;
  [[nodiscard]] bool works_here(const direction& d) const;
  [[nodiscard]] coro::task<void> watch(cluster_end* own);
  [[nodiscard]] coro::task<void> ask_others(cluster_end* own);
  [[nodiscard]] coro::task<void> tell_centre(cluster_end* own);
  void describe(const direction& d, client::link_row& row) const;

  const seams seams_;
  options options_;
  bool leads_ = false;
  bool stops_ = false;
  line_options running_with_;
  survey survey_;
  std::map<direction, unsigned> vacant_; ///< surveys in a row that left the link to this member
  reporter reporter_;
  std::unique_ptr<monitor> monitor_;
  std::map<direction, std::unique_ptr<follower>> followers_;
  coro::event changed_;
  coro::task_group tasks_;
};

} // namespace quorumd::link
