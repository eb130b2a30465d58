#pragma once

#include "coro/event.hpp"
#include "coro/task_group.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/link/marks/mark.hpp"
#include "daemon/link/options.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>

namespace quorumd::link {

class follower;

/// The links of one member: a follower for each prefix of the options, while the member leads. Without prefixes it
/// does nothing. Belongs to the loop. If it was started, call stop() before destroying it.
class links {
 public:
  explicit links(const seams& s);
  ~links();

  void start();
  /// The followers of prefixes that stay continue, unless the line's options change.
  void configure(options o);
  void set_leading(bool leads);
  /// The copies in the store, which belongs to this loop, and the prefixes of the options. Without a leader no lease
  /// ends, so the mode keys are stale.
  [[nodiscard]] client::links_reply report(const kv::store& s, const moment& now, bool leaderless = false) const;
  [[nodiscard]] coro::task<void> stop();

 private:
  /// A prefix, and whether the centre is its home.
  using direction = std::pair<std::string, bool>;

  [[nodiscard]] coro::task<void> run();
  [[nodiscard]] std::vector<direction> directions() const;

  const seams seams_;
  options options_;
  bool leads_ = false;
  bool stops_ = false;
  line_options running_with_;
  std::map<direction, std::unique_ptr<follower>> followers_;
  coro::event changed_;
  coro::task_group tasks_;
};

} // namespace quorumd::link
