#pragma once

#include "daemon/replication/link/cluster_end.hpp"

#include <string>
#include <utility>
#include <vector>

namespace quorumd::link {

/// A prefix, and whether the centre is its home.
using direction = std::pair<std::string, bool>;

/// The links of a site's other members. It needs no write, so it also works in a full store.
struct survey {
  struct member {
    std::string name;
    bool leads = false;
    bool precedes = false; ///< it keeps a link that the asking member can run too
    client::links_reply links;

    /// Null: the member does not know the prefix.
    [[nodiscard]] const client::link_row* row_of(const direction& d) const;
  };

  std::string own_name;
  std::vector<member> others; ///< that have answered; the leader first, and then by id

  /// Throws `trouble` if this member cannot run a link, because it has no quorum or no data.
  [[nodiscard]] static coro::task<survey> take(cluster_end* own);
  /// The first member on which the link works, or null.
  [[nodiscard]] const member* runner_of(const direction& d) const;
  /// Why the link does not work on the leader; empty if it does, or this member leads.
  [[nodiscard]] std::string leaders_trouble(const direction& d) const;
};

} // namespace quorumd::link
