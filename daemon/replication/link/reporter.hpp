#pragma once

#include "daemon/replication/link/options.hpp"

#include <optional>
#include <span>
#include <string>

namespace quorumd::link {

/// Sums a site's links up for its centre. Each report is a write there, so an unchanged one is repeated only rarely.
class reporter {
 public:
  void failed(const std::string& prefix, const std::string& why, coro::time_point now);
  /// The report to send now, if any. `rows` are the site's links.
  [[nodiscard]] std::optional<client::site_row> due(std::span<const client::link_row> rows, const options& o,
                                                    coro::time_point now) const;
  void delivered(client::site_row report, coro::time_point now);

 private:
  std::string error_;
  coro::time_point failed_at_;
  std::optional<client::site_row> delivered_;
  coro::time_point delivered_at_;
};

} // namespace quorumd::link
