#include "daemon/marks/fleet.hpp"

#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/marks/copy_report.hpp"
#include "daemon/marks/fields.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

namespace quorumd::link {
namespace {

constexpr std::size_t error_bytes_max = 512;
constexpr std::size_t name_bytes_max = 256;
constexpr std::size_t version_bytes_max = 64;
/// A site may have a report at each member of a HotStuff centre.
constexpr std::size_t reports_max = 4 * client::link_rows_max;

std::string printable(std::string_view text, std::size_t bytes_max) {
  std::string out(text.substr(0, bytes_max));
  std::ranges::replace_if(out, [](char c) { return c < ' ' || c > '~'; }, '?');
  return out;
}

bool is_stale(const client::site_row& site, std::chrono::milliseconds ago = {}) {
  return site.report_age && *site.report_age - ago >= 3 * site.reports_every;
}

client::site_row read_report(std::string_view text, const moment& now) {
  boost::system::error_code unread;
  const boost::json::value all = boost::json::parse(text.substr(0, kv::mark_bytes_max), unread);
  bool sound = !unread;
  const fields f(&all, sound);
  const auto ms = [&](const char* name) {
    return std::chrono::milliseconds(std::min(f.number(name), coro::unix_ms_max));
  };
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
    if (!is_stale(site)) site.mode = mode_named(f.text("mode"));
    site.is_stopped = f.flag("stopped"); // silence does not repair it
  }
  return sound ? site : client::site_row{.error = "its report cannot be read"};
}

/// The name of a report. At a HotStuff centre, a prefix of the member that stored it precedes the site's name.
struct report_name {
  explicit report_name(std::string_view all)
      : member(all.substr(0, all.rfind('/') + 1))
      , site(all.substr(member.size())) {}
  std::string_view member;
  std::string_view site;
};

/// Tells which copies a site writes.
class site_copies {
 public:
  site_copies(const std::vector<client::link_row>& rows, const kv::accounts& a)
      : accounts_(a) {
    for (const client::link_row& r : rows) by_key_.emplace(a.enabled() ? mark_key_of(r.prefix) : r.other, &r);
  }

  [[nodiscard]] bool any_of(std::string_view site, const auto& is) const {
    const auto has = [&](std::string_view key) {
      const auto [first, last] = by_key_.equal_range(key);
      return std::any_of(first, last, [&](const auto& found) { return is(*found.second); });
    };
    if (!accounts_.enabled()) return has(site);
    const kv::accounts::role* const role = accounts_.find_role(std::string(site_roles).append(site));
    return role != nullptr && std::ranges::any_of(role->permissions, [&](const auto& p) { return has(p.key); });
  }

 private:
  const kv::accounts& accounts_;
  /// By the key that a site's role names, or without authentication by the source's name.
  std::multimap<std::string, const client::link_row*, std::less<>> by_key_;
};

/// A site may report through several HotStuff members. Its first report names it, and its newest one describes it. A
/// site that writes under one member's prefix is that member's alone, so other members may use the same name.
std::map<std::string, client::site_row> read_reports(const kv::key_values& reports, const site_copies& copies,
                                                     const moment& now) {
  std::map<std::string_view, std::vector<const kv::key_value_view*>> by_site;
  for (const kv::key_value_view& one : reports) {
    const report_name name(one.key.substr(report_keys.size()));
    const auto is_members = [&](const client::link_row& r) { return r.prefix.starts_with(name.member); };
    by_site[name.member.empty() || copies.any_of(name.site, is_members) ? one.key : name.site].push_back(&one);
  }
  std::map<std::string, client::site_row> sites;
  for (const auto& [id, all] : by_site) {
    const std::string_view first =
        std::ranges::min(all, {}, &kv::key_value_view::create_revision)->key.substr(report_keys.size());
    const report_name name(first);
    const std::string_view within = id == name.site ? "" : name.member;
    client::site_row site = read_report(std::ranges::max(all, {}, &kv::key_value_view::mod_revision)->value, now);
    // A site that writes checkpoints while its report is stale runs a version without reports.
    const auto outdates = [&](const client::link_row& r) {
      return r.prefix.starts_with(within) && r.age && is_stale(site, *r.age);
    };
    if (copies.any_of(name.site, outdates)) site = {};
    sites[printable(first, name_bytes_max)] = std::move(site);
  }
  return sites;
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
  if (site.is_stopped) o["stopped"] = true;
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
  all.limit = reports_max;
  all.skip_count = true;
  std::map<std::string, client::site_row> sites;
  if (const auto found = s.range(all)) {
    sites = read_reports(found->kvs, site_copies(to.rows, s.accounts()), now);
    to.more = to.more || found->more;
  }
  const kv::auth_answer roles = s.accounts().answer({.what = kv::auth_question::kind::roles, .name = {}});
  for (const std::string_view role : roles.names)
    if (role.starts_with(site_roles)) sites.try_emplace(printable(role.substr(site_roles.size()), name_bytes_max));
  to.more = to.more || sites.size() > client::link_rows_max;
  for (auto& [name, site] : sites)
    if (to.sites.size() != client::link_rows_max) to.sites.emplace_back(std::move(site)).name = name;
}

} // namespace quorumd::link
