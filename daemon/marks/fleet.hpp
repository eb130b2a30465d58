#pragma once

#include "daemon/kv/copy_limits.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/marks/mark.hpp"
#include "daemon/protocol/links.hpp"

#include <string>
#include <string_view>

/// The reports of sites, which their centre keeps as keys. docs/disk-format.md has their text.
namespace quorumd::link {

using kv::site_roles;
inline constexpr std::string_view report_keys = "quorumd-link/report/";
[[nodiscard]] inline std::string report_key_of(std::string_view site) {
  return std::string(report_keys).append(site);
}

/// The site that the caller reports for; empty: none. Only a caller who may write every key chooses the name.
[[nodiscard]] std::string reporting_site(const kv::accounts& a, const kv::caller& by, std::string_view claimed);
[[nodiscard]] std::string report_text(const client::site_row& site, const moment& received);
[[nodiscard]] bool has_report(const kv::store& s, std::string_view site);
/// Adds the sites that have a report or a role to the rows of the copies. Their ages include the time since the report.
void add_sites(client::links_reply& to, const kv::store& s, const moment& now);

} // namespace quorumd::link
