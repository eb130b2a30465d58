#include "daemon/replication/link/reporter.hpp"

#include <algorithm>
#include <format>
#include <tuple>
#include <utility>

namespace quorumd::link {

void reporter::failed(const std::string& prefix, const std::string& why, coro::time_point now) {
  error_ = std::format("{}: {}", prefix, why);
  failed_at_ = now;
}

void reporter::delivered(client::site_row report, coro::time_point now) {
  delivered_ = std::move(report);
  delivered_at_ = now;
}

std::optional<client::site_row> reporter::due(std::span<const client::link_row> rows, const options& o,
                                              coro::time_point now) const {
  using std::chrono::milliseconds;
  if (rows.empty()) return std::nullopt;
  const client::link_row& worst =
      *std::ranges::min_element(rows, {}, [](const client::link_row& r) { return std::pair(!r.is_stopped, r.mode); });
  client::site_row site{.version = QUORUMD_VERSION,
                        .mode = worst.mode,
                        .error = error_,
                        .certificate_expiry_s = o.certificate_expiry_s,
                        .reports_every = std::clamp(milliseconds(60'000), o.line.check_every, 12 * o.line.check_every),
                        .is_stopped = worst.is_stopped};
  if (worst.mode == client::link_mode::cut_off)
    site.error = std::format("{}: {}", worst.prefix, worst.note);
  else if (!error_.empty())
    site.error_age = std::chrono::floor<milliseconds>(now - failed_at_);
  milliseconds oldest(0);
  for (const client::link_row& r : rows) {
    site.reads = site.reads || r.is_copy;
    if (r.is_copy) oldest = std::max(oldest, r.age.value_or(milliseconds::max()));
  }
  if (site.reads && oldest != milliseconds::max()) site.read_age = oldest;
  const auto news = [](const client::site_row& s) {
    return std::tuple(s.mode, s.error, s.read_age.has_value(), s.certificate_expiry_s, s.reports_every, s.is_stopped);
  };
  if (delivered_ && news(*delivered_) == news(site) && now - delivered_at_ < site.reports_every) return std::nullopt;
  return site;
}

} // namespace quorumd::link
