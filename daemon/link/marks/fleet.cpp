#include "daemon/link/marks/fleet.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/link/marks/copy_report.hpp"
#include "daemon/link/marks/fields.hpp"

#include <algorithm>
#include <map>

namespace quorumd::link {
namespace {

constexpr std::size_t error_bytes_max = 512;
constexpr std::size_t name_bytes_max = 256;
constexpr std::size_t version_bytes_max = 64;

std::string printable(std::string_view text, std::size_t bytes_max) {
  std::string out(text.substr(0, bytes_max));
  std::ranges::replace_if(
      out, [](char c) { return c < ' ' || c > '~'; }, '?');
  return out;
}

client::site_row read_report(std::string_view text, const moment& now) {
  boost::system::error_code unread;
  const boost::json::value all = boost::json::parse(text.substr(0, kv::mark_bytes_max), unread);
  bool sound = !unread;
  const fields f(&all, sound);
  const auto ms = [&](const char* name) { return std::chrono::milliseconds(std::min(f.number(name), unix_ms_max)); };
  client::site_row site{.version = printable(f.text("version"), version_bytes_max),
                        .reads = f.flag("reads"),
                        .error = printable(f.text("error"), error_bytes_max),
                        .error_age = ms("error_age_ms"),
                        .certificate_expiry_s = f.number("certificate_expiry"),
                        .reports_every = ms("every_ms"),
                        .report_age = age_of({f.number("unix_ms"), boot_id(f.hex("boot")), f.number("boot_ms")}, now)};
  if (site.report_age) {
    site.error_age += *site.report_age;
    if (f.find("read_age_ms") != nullptr) site.read_age = ms("read_age_ms") + *site.report_age;
    if (*site.report_age < 3 * site.reports_every) site.mode = mode_named(f.text("mode"));
  }
  return sound ? site : client::site_row{.error = "its report cannot be read"};
}

} // namespace

std::string reporting_site(const kv::accounts& a, const kv::caller& by, std::string_view claimed) {
  if (!a.enabled() || by.how == kv::caller::kind::member) return plain_name(claimed);
  const auto who = a.recognise(by);
  const kv::accounts::user* const user = who ? a.user_of(*who) : nullptr;
  if (user == nullptr) return {};
  if (user->roles.contains(std::string(site_roles) + user->name)) return user->name;
  return user->is_root() ? plain_name(claimed) : "";
}

std::string report_text(const client::site_row& site, const moment& received) {
  boost::json::object o{{"unix_ms", received.unix_ms},
                        {"boot", hex64(received.boot.value())},
                        {"boot_ms", received.boot_ms},
                        {"every_ms", site.reports_every.count()},
                        {"version", printable(site.version, version_bytes_max)},
                        {"mode", client::name_of(site.mode)},
                        {"reads", site.reads},
                        {"error", printable(site.error, error_bytes_max)},
                        {"error_age_ms", site.error_age.count()},
                        {"certificate_expiry", site.certificate_expiry_s}};
  if (site.read_age) o["read_age_ms"] = site.read_age->count();
  return boost::json::serialize(o);
}

bool has_report(const kv::store& s, std::string_view site) {
  const std::string key = report_key_of(site);
  const auto found = s.range({.key = key, .range_end = {}});
  return found && !found->kvs.empty();
}

void add_sites(client::links_reply& to, const kv::store& s, const moment& now) {
  const std::string end = kv::prefix_end(report_keys);
  kv::range_request all{.key = report_keys, .range_end = end};
  all.limit = client::link_rows_max + 1;
  all.skip_count = true;
  std::map<std::string, client::site_row> sites;
  if (const auto found = s.range(all))
    for (const kv::key_value_view& one : found->kvs)
      sites[printable(one.key.substr(report_keys.size()), name_bytes_max)] = read_report(one.value, now);
  const kv::auth_answer roles = s.accounts().answer({.what = kv::auth_question::kind::roles, .name = {}});
  for (const std::string_view role : roles.names)
    if (role.starts_with(site_roles)) sites.try_emplace(printable(role.substr(site_roles.size()), name_bytes_max));
  to.more = to.more || sites.size() > client::link_rows_max;
  for (auto& [name, site] : sites)
    if (to.sites.size() != client::link_rows_max) to.sites.emplace_back(std::move(site)).name = name;
}

} // namespace quorumd::link
