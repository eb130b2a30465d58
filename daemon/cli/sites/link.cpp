#include "config/validate.hpp"
#include "config/values.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/framework/access/ca_folder.hpp"
#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/link_rows.hpp"
#include "daemon/cli/sites/link_accept.hpp"
#include "daemon/cli/sites/site_accounts.hpp"
#include "daemon/kv/copies.hpp"
#include "daemon/kv/copy_limits.hpp"
#include "daemon/marks/mark.hpp"

#include <filesystem>
#include <format>
#include <optional>

namespace quorumd::cli {
namespace {

using config::exit_code::ok;

std::string age_text(std::optional<std::chrono::milliseconds> age, bool by_calendar = false) {
  return !age ? "unknown" : (by_calendar ? "~" : "") + duration_text(*age, time_style::at_most);
}

std::string sites_table(const std::vector<client::site_row>& sites) {
  std::vector<std::vector<std::string>> lines{
      {"SITE", "MODE", "REPORTED", "READ AGE", "VERSION", "CERTIFICATE", "LAST ERROR"}};
  for (const client::site_row& s : sites)
    lines.push_back({s.name, mode_text(s), s.version.empty() ? "never" : age_text(s.report_age),
                     s.reads ? age_text(s.read_age) : "-", s.version.empty() ? "-" : s.version,
                     s.certificate_expiry_s == 0 ? "-" : coro::utc_text(s.certificate_expiry_s * 1000).substr(0, 10),
                     s.error.empty() ? "-" : std::format("{} ago, {}", age_text(s.error_age), s.error)});
  return in_columns(lines);
}

/// Scripts take each line after the first for a link, and the words after BYTES for its note. So sizes and sites need
/// `shows_all`.
std::string links_table(const std::vector<client::link_row>& rows, bool shows_all) {
  const auto size = [](std::uint64_t bytes) { return size_text(static_cast<double>(bytes)); };
  std::vector<std::vector<std::string>> lines{{"PREFIX", "HERE", "OTHER", "MODE", "AGE", "WHOLE", "REVISION", "BYTES"}};
  if (shows_all) lines.back().insert(lines.back().end(), {"SIZE", "LIMIT"});
  for (const client::link_row& r : rows) {
    lines.push_back({r.prefix, r.is_copy ? "copy" : "home", r.other.empty() ? "-" : r.other, client::name_of(r.mode),
                     age_text(r.age, r.by_calendar), r.whole ? "yes" : "no", std::to_string(r.revision.value()),
                     size(r.bytes)});
    if (shows_all) {
      lines.back().push_back(r.limit_bytes || r.size_bytes != 0 ? size(r.size_bytes) : "-");
      lines.back().push_back(r.limit_bytes ? size(*r.limit_bytes) : "-");
    }
    if (!r.note.empty()) lines.back().push_back(r.note);
  }
  return in_columns(lines);
}

coro::task<int> show_links(command_context* s, bool shows_all) {
  fleet members(*s, "");
  const auto links = co_await ask_links(&members);
  co_await members.stop();
  if (links.has_error()) co_return complain(links.error());
  if (s->json) co_return print(links_json(*links) + "\n");
  const bool shows_sites = shows_all && !links->sites.empty();
  if (links->rows.empty() && !shows_sites) remark("this cluster has no link and no copy");
  if (links->more) remark(std::format("only the first {} copies and sites are shown", grouped(client::link_rows_max)));
  co_return print(links_table(links->rows, shows_all) + (shows_sites ? "\n" + sites_table(links->sites) : ""));
}

/// JSON's texts and lists are YAML too.
std::string yaml_list(const std::vector<std::string>& items) {
  std::string out;
  for (const std::string& item : items) json_writer(out += out.empty() ? "" : ", ").text(item);
  return "[" + out + "]";
}

int print_section(const command_context& s, const site_terms& t, const std::vector<std::string>& endpoints, bool tls) {
  std::vector<std::pair<std::string, std::string>> keys{
      {"endpoints", yaml_list(endpoints)}, {"reads", yaml_list(t.reads)}, {"writes", yaml_list(t.writes)}};
  if (tls)
    for (const auto& [key, file] :
         {std::pair("ca", std::string("ca.crt")), {"cert", t.name + ".crt"}, {"key", t.name + ".key"}})
      keys.emplace_back(key, "\"/etc/quorumd/link/" + file + "\"");
  std::string out;
  for (const auto& [key, value] : keys)
    out += s.json ? std::format("{}{}\":{}", out.empty() ? "\"" : ",\"", key, value)
                  : std::format("  {}: {}\n", key, value);
  return print(s.json ? "{\"link\":{" + out + "}}\n" : "link:\n" + out);
}

coro::task<int> allow_site(command_context* s, site_terms t, const ca_folder* ca, std::optional<tls::identity> made) {
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return complain(rows.error());
  const auto guarded = co_await needs_users(s);
  if (guarded.has_error()) co_return complain(guarded.error());
  const int admitted = co_await admit_site(s, t);
  if (admitted != ok) co_return admitted;
  if (const auto written = made ? ca->write(t.name, *made) : result<void>(); written.has_error())
    co_return complain(written.error());
  if (!*guarded) remark("authentication is off, so every client may still use every key. Run 'quorumd auth enable'");
  if (ca != nullptr)
    remark(std::format(
        "copy {}, {} and the ca.crt of this cluster's members to /etc/quorumd/link/ on each member of the site",
        ca->file(t.name + ".crt"), ca->file(t.name + ".key")));
  else if (*guarded)
    remark(std::format(
        "the site needs a client certificate whose common name is {}. With --dir this command issues one", t.name));
  remark("add this to the configuration of each member of the site, and run 'quorumd reload' there");
  std::vector<std::string> endpoints;
  for (const client::status_row& r : *rows)
    if (!r.witness && !r.address.empty()) endpoints.push_back(r.address);
  co_return print_section(*s, t, endpoints, ca != nullptr || *guarded);
}

int run_allow(const invocation& in) {
  const site_terms t{.name = in.argument(1), .reads = in.all("reads"), .writes = in.all("writes")};
  if (!config::valid_name(t.name))
    return complain(
        usage(std::format("link allow: a site's name has letters, digits and ._-, unlike {}", shown(t.name))));
  std::vector<std::string> all = t.reads;
  all.insert(all.end(), t.writes.begin(), t.writes.end());
  if (all.empty()) return complain(usage("link allow: --reads or --writes is missing"));
  if (const auto wrong = config::objection_to_prefixes(all))
    return complain(usage(std::format("link allow: {}", wrong->message())));
  for (const std::string& prefix : all) {
    if (!is_utf8(prefix))
      return complain(usage(std::format("link allow: a configuration cannot name {}", shown(prefix))));
    if (!prefix.ends_with('/'))
      remark(std::format("{} covers every key that begins so. With a final / it covers one folder", shown(prefix)));
  }
  const ca_folder ca(in.text("dir"));
  std::optional<tls::identity> made;
  const std::string file = ca.file(t.name + ".crt");
  if (in.has("dir") && !std::filesystem::exists(file)) {
    const auto issued = ca.issue_for_user(t.name, ca_folder::certificate_days);
    if (issued.has_error()) return complain(issued.error());
    made = *issued;
  } else if (in.has("dir")) {
    const auto had = tls::describe_file(file);
    if (!had || !had->front().is_user)
      return complain(usage(std::format("link allow: {} is no user's certificate. Choose another name", file)));
    if (const auto usable = ca.check(file); usable.has_error())
      return complain(usage(
          std::format("link allow: {}. For a new key, run 'quorumd cert issue --user {} --force' with this --dir first",
                      usable.error().message(), t.name)));
  }
  return run_client(in, [&](command_context& s) { return allow_site(&s, t, in.has("dir") ? &ca : nullptr, made); });
}

int say_done(const command_context& s, const std::string& what) {
  return print(s.json ? "{}\n" : what + "\n");
}

coro::task<int> deny_site(command_context* s, std::string name) {
  const int done = co_await shut_out_site(s, name);
  if (done != ok) co_return done;
  const auto guarded = co_await needs_users(s);
  if (guarded.has_error()) co_return complain(guarded.error());
  if (!*guarded)
    co_return complain(error(
        config::exit_code::unavailable,
        std::format(
            "the user {} is deleted, but authentication is off, so the site still gets in. Run 'quorumd auth enable'",
            shown(name))));
  remark("its copies stay, read-only. 'quorumd link release PREFIX' makes one writable. If the site was stolen, run "
         "'quorumd cert revoke' too, before the name is allowed again");
  co_return say_done(*s, std::format("The site {} is shut out", shown(name)));
}

/// Deletes the mark, or replaces it by one that any home may take over.
coro::task<int> change_mark(command_context* s, std::string prefix, bool releases, bool force) {
  const auto found = co_await look_at_prefix(s, prefix);
  if (found.has_error()) co_return complain(found.error());
  if (!found->second && !force)
    co_return complain(
        error(config::exit_code::unavailable,
              std::format("{} is no copy in this cluster. 'quorumd link status' lists the copies{}", shown(prefix),
                          releases ? "" : ". Run this in the cluster that has the copy, never at the source")));
  const std::string mark_key = link::mark_key_of(prefix);
  const std::string mode_key = link::mode_key_of(prefix);
  const std::string blank = link::mark().text();
  kv::txn t;
  t.success.push_back({kv::delete_range{.key = mode_key, .range_end = {}}});
  if (releases)
    t.success.push_back({kv::delete_range{.key = mark_key, .range_end = {}}});
  else
    t.success.push_back({kv::put{.key = mark_key, .value = blank, .lease = {}}});
  const client::call_result answer = co_await send(s, std::move(t), again::yes);
  if (answer.has_error()) co_return complain(answer.error());
  if (releases)
    remark("remove the prefix from the site's section link. Otherwise the link makes it a copy again when it is empty. "
           "The keys have no leases, so delete any copied locks");
  co_return say_done(
      *s,
      std::format("The keys under {}{}", shown(prefix),
                  releases ? " are writable" : " will be replaced by those of the source, when the link reaches both"));
}

int run_accept(const invocation& in) {
  const std::string prefix = in.argument_count() > 1 ? in.argument(1) : "";
  if (in.argument_count() > 1 && !can_be_copied(prefix))
    return complain(usage(std::format("link accept: {}", kv::describe(kv::errc::mark_invalid))));
  return run_client(in, [&](command_context& s) { return accept_losses(&s, prefix, in.has("force")); });
}

coro::task<int> limit_copy(command_context* s, std::string prefix, std::optional<std::uint64_t> bytes) {
  const auto found = co_await look_at_prefix(s, prefix);
  if (found.has_error()) co_return complain(found.error());
  const std::string key = kv::limit_key_of(prefix);
  const std::string value = std::to_string(bytes.value_or(0));
  kv::command change = kv::delete_range{.key = key, .range_end = {}};
  if (bytes) change = kv::put{.key = key, .value = value, .lease = {}};
  const client::call_result answer = co_await send(s, std::move(change), again::yes);
  if (answer.has_error()) co_return complain(answer.error());
  if (!found->second)
    remark(std::format("{} is no copy in this cluster yet. A limit counts only in the copy's cluster", shown(prefix)));
  co_return say_done(*s, std::format("The copy of {}{}", shown(prefix),
                                     bytes ? std::format(" has a limit of {}", config::format_size(*bytes))
                                           : " has the default limit"));
}

int run_limit(const invocation& in) {
  if (in.argument_count() < 3) return complain(usage("link limit: expected a PREFIX, and a SIZE or 'default'"));
  if (!can_be_copied(in.argument(1)))
    return complain(usage(std::format("link limit: {}", kv::describe(kv::errc::mark_invalid))));
  const auto bytes = config::parse_size(in.argument(2));
  if (bytes.value_or(0) == 0 && in.argument(2) != "default")
    return complain(usage(std::format("link limit: expected a size above 0, such as 64MiB, or 'default', got {}",
                                      shown(in.argument(2)))));
  if (bytes && *bytes < 1024 && is_bare_number(in.argument(2)))
    return complain(usage(std::format("link limit: {} means bytes, and would stop the link. Add a unit, as in {}MiB",
                                      shown(in.argument(2)), in.argument(2))));
  return run_client(in, [&](command_context& s) { return limit_copy(&s, in.argument(1), bytes); });
}

int run_link(const invocation& in) {
  const std::string& action = in.argument(0);
  const auto whole = with_context(in, remarks::none);
  if (const auto keyspace = selected_keyspace(whole ? *whole : in);
      keyspace && !keyspace->empty() && action != "accept")
    return complain(usage("link: links copy only the keyspace 'default'. Leave out --keyspace and QUORUMD_KEYSPACE, "
                          "and use a context without a keyspace"));
  const bool of_site = action == "allow" || action == "deny";
  if (!of_site && action != "status" && action != "release" && action != "reset" && action != "accept" &&
      action != "limit")
    return complain(no_such_action(in.command(), action));
  for (const char* option : {"reads", "writes", "dir"})
    if (in.has(option) && action != "allow") return complain(usage(std::format("link {} has no --{}", action, option)));
  if (in.has("force") && action != "reset" && action != "accept")
    return complain(usage(std::format("link {} has no --force", action)));
  if (in.has("all") && action != "status") return complain(usage(std::format("link {} has no --all", action)));
  if (action == "limit") return run_limit(in);
  if (const std::size_t most = action == "status" ? 1 : 2; in.argument_count() > most)
    return complain(usage(std::format("link {}: {} is one argument too many", action, shown(in.argument(most)))));
  if (action == "status")
    return run_client(in, [&](command_context& s) { return show_links(&s, in.has("all") || output_columns()); });
  if (action == "accept") return run_accept(in);
  if (in.argument_count() < 2)
    return complain(usage(std::format("link {}{} is missing", action, of_site ? ": SITE" : ": PREFIX")));
  if (action == "allow") return run_allow(in);
  const std::string& word = in.argument(1);
  if (action == "deny") return run_client(in, [&](command_context& s) { return deny_site(&s, word); });
  if (!can_be_copied(word))
    return complain(usage(std::format("link {}: {}", action, kv::describe(kv::errc::mark_invalid))));
  return run_client(in,
                    [&](command_context& s) { return change_mark(&s, word, action == "release", in.has("force")); });
}

} // namespace

command_spec link_command() {
  return {
      .name = "link",
      .summary = "show the copies between sites and their centre, and admit sites",
      .arguments = {{.name = "status|allow|deny|release|reset|accept|limit"},
                    {.name = "SITE|PREFIX", .optional = true},
                    {.name = "SIZE", .optional = true}},
      .options = {{"all", "", option_kind::flag, "status: show sizes, limits and sites also without a terminal"},
                  {"reads", "PREFIX", option_kind::text,
                   "allow: keys of the centre that the site copies; may be repeated", true},
                  {"writes", "PREFIX", option_kind::text, "allow: keys whose source is the site; may be repeated",
                   true},
                  {"dir", "DIR", option_kind::name, "allow: the folder of a CA, which issues the site's certificate"},
                  {"force", "", option_kind::flag,
                   "reset: also replace keys that are no copy yet; accept: allow an unknown prefix"}},
      .details = "status shows each prefix with its mode and age, at a site or at the centre. An age with ~ rests on\n"
                 "the calendar clocks. allow, at the centre, gives a site exactly these rights and prints its\n"
                 "configuration. deny shuts it out. In the cluster that has a copy, release makes the keys writable,\n"
                 "and reset lets the link replace them, after the source was wiped or restored. accept, at a\n"
                 "source that has lost writes, does that for all its copies, or for those under PREFIX.\n"
                 "limit, in the cluster that has a copy, sets the SIZE to which it may grow, or 'default'.",
      .examples = {"quorumd link allow s17 --reads config/ --writes site/s17/ --dir tls", "quorumd link status",
                   "quorumd link deny s17", "quorumd link reset config/", "quorumd link accept",
                   "quorumd link limit site/s17/ 64MiB"},
      .run = run_link};
}

} // namespace quorumd::cli
