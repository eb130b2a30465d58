#pragma once

#include "daemon/replication/link/replica.hpp"

#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::link {

/// Finds the values that are shorter at the source than in the copy, page by page. A copy that has taken them and all
/// deletions only grows on its way to the source's size, so it stays within every limit that the source fits.
class shorter_values {
 public:
  using pair = std::pair<std::string, std::string>;

  /// Adds a key that both sides have, and that may have changed. The keys come in order, with the source's revisions.
  void suspect(const kv::key_value_view& at_source);

  /// Whether the search needs a page of the source: narrow() its request, and take() it.
  [[nodiscard]] bool needs_page() const { return values_.empty() && !next_.empty(); }
  void narrow(kv::range_request& r) const;
  void take(const page& of_source);
  /// Compares the taken values with one page of the copy, and returns the shorter ones.
  [[nodiscard]] coro::task<std::vector<pair>> compare(replica* copy);
  [[nodiscard]] bool is_done() const { return values_.empty() && next_.empty(); }

 private:
  // The bounds of the unread suspects. They keep most other values off the network.
  std::string next_; ///< empty: there are none
  std::string end_;
  revision oldest_change_;
  revision newest_creation_;

  std::deque<pair> values_; ///< read, and not compared
};

} // namespace quorumd::link
