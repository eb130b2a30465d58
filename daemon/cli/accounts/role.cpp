#include "daemon/cli/accounts/account_calls.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/confirmation.hpp"
#include "daemon/cli/framework/views/permission_text.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <format>
#include <optional>
#include <string>

namespace quorumd::cli {
namespace {

std::optional<kv::permission_type> type_named(std::string_view word) {
  for (const auto t : {kv::permission_type::read, kv::permission_type::write, kv::permission_type::read_write})
    if (word == name_of(t)) return t;
  return std::nullopt;
}

std::string permissions_text(const kv::auth_answer& a, bool json) {
  std::string out;
  if (!json) {
    std::vector<std::vector<std::string>> lines;
    for (const kv::permission& p : a.permissions) lines.push_back({name_of(p.type), range_text(p)});
    return lines.empty() ? std::string() : in_columns(lines);
  }
  json_writer w(out);
  w.begin_array();
  for (const kv::permission& p : a.permissions) {
    w.begin_object().text("type", name_of(p.type)).bytes("key", p.key);
    if (!p.range_end.empty()) w.bytes("range_end", p.range_end);
    w.end_object();
  }
  w.end_array();
  return out + "\n";
}

struct permitted_range {
  std::string key;
  std::string end;
};

/// The same options as of `get`, but KEY is another argument.
result<permitted_range> range_of(const invocation& in, const std::string& key) {
  const bool prefix = in.has("prefix");
  const bool from = in.has("from-key");
  const bool to = in.has("range-end");
  if (prefix + from + to > 1) return usage("role: --prefix, --range-end and --from-key exclude each other");
  const std::string least(1, '\0');
  permitted_range r{.key = key.empty() && (prefix || from) ? least : key, .end = {}};
  if (r.key.empty()) return usage("role: the key is empty; every key is '' --prefix");
  if (prefix) r.end = kv::prefix_end(key);
  if (from) r.end = least;
  if (to) r.end = in.text("range-end");
  if (!r.end.empty() && !kv::below(r.key, r.end))
    return usage("role: --range-end is not after KEY, so the range is empty");
  return r;
}

int run_grant_permission(const invocation& in) {
  const auto type = type_named(in.argument(2));
  if (!type)
    return complain(usage(std::format("role grant: expected read, write or readwrite, not {}", shown(in.argument(2)))));
  const std::string& key = in.argument(3);
  const auto range = range_of(in, key);
  if (range.has_error()) return complain(range.error());
  if (in.has("prefix") && !key.empty() && !key.ends_with('/'))
    remark(std::format("this covers {} too, whatever follows; a prefix that ends with / covers one folder",
                       shown(key + "…")));
  const std::string& role = in.argument(1);
  const kv::permission what{.type = *type, .key = range->key, .range_end = range->end};
  if (is_unspecific_range(range->key, range->end) && should_ask(in) &&
      declines(std::format("KEY names nothing in particular, as after an empty variable. Let role {} {} {}?",
                           shown(role), in.argument(2), range_text(what))))
    return config::exit_code::absent;
  const std::string said = std::format("Role {} may {} {}", shown(role), in.argument(2), range_text(what));
  return run_client(in,
                    [&](command_context& s) { return change_accounts(&s, {kv::grant_permission{role, what}}, said); });
}

int run_role(const invocation& in) {
  const std::vector<account_action> known{
      {"list", {}, {}},
      {"show", "get", {"NAME"}},
      {"add", {}, {"NAME"}},
      {"delete", {}, {"NAME"}},
      {"grant", "grant-permission", {"NAME", "read|write|readwrite", "KEY"}},
      {"revoke", "revoke-permission", {"NAME", "KEY"}},
  };
  const auto found = find_action(in, known);
  if (found.has_error()) return complain(found.error());
  const std::string_view action = (*found)->name;
  const bool has_range = in.has("prefix") || in.has("range-end") || in.has("from-key");
  if (has_range && action != "grant" && action != "revoke")
    return complain(usage(std::format("role {}: ranges are for 'role grant' and 'role revoke'", action)));
  if (action == "list")
    return run_client(
        in, [](command_context& s) { return ask_accounts(&s, {.what = kv::auth_question::kind::roles}, names_text); });
  if (action == "grant") return run_grant_permission(in);
  const std::string& name = in.argument(1);
  if (action == "show")
    return run_client(in, [&](command_context& s) {
      return ask_accounts(&s, {.what = kv::auth_question::kind::role, .name = name}, permissions_text);
    });
  const auto change = [&](auto what, const std::string& said) {
    return run_client(in, [&](command_context& s) { return change_accounts(&s, {what}, said); });
  };
  if (action == "add") return change(kv::add_role{name}, std::format("Role {} was added", shown(name)));
  if (action == "delete") return change(kv::delete_role{name}, std::format("Role {} was deleted", shown(name)));
  const auto range = range_of(in, in.argument(2));
  if (range.has_error()) return complain(range.error());
  return change(kv::revoke_permission{.role = name, .key = range->key, .range_end = range->end},
                std::format("The permission of role {} was revoked", shown(name)));
}

} // namespace

command_spec role_command() {
  return {.name = "role",
          .summary = "list and change roles and what they permit",
          .arguments = {{.name = "list|show|add|delete|grant|revoke"},
                        {.name = "NAME", .optional = true},
                        {.name = "read|write|readwrite", .optional = true},
                        {.name = "KEY", .optional = true}},
          .options = {{"prefix", "", option_kind::flag, "every key that begins with KEY; '' is every key"},
                      {"range-end", "END", option_kind::text, "every key from KEY up to, and without, END"},
                      {"from-key", "", option_kind::flag, "every key from KEY on"},
                      yes_option()},
          .details = "grant gives a role a permission for a key or a range, and replaces one of exactly this range.\n"
                     "revoke NAME KEY takes the permission of exactly this range. Users have the permissions of all\n"
                     "of their roles together. Three roles are ready-made: root may do everything, quorumd:backup may\n"
                     "save snapshots, and quorumd:monitor may see hashes and who watches a key.\n"
                     "At a terminal, grant asks first if the KEY of a range is empty or has only slashes.",
          .examples = {"quorumd role add reader", "quorumd role grant reader read app/ --prefix",
                       "quorumd role show reader", "quorumd role revoke reader app/ --prefix"},
          .run = run_role};
}

} // namespace quorumd::cli
