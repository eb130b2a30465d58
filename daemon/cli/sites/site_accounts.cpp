#include "daemon/cli/sites/site_accounts.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/kv/copies.hpp"
#include "daemon/marks/fleet.hpp"
#include "daemon/marks/mark.hpp"

#include <algorithm>
#include <format>
#include <optional>

namespace quorumd::cli {
namespace {

using link::site_roles;

struct site_right {
  kv::permission_type type;
  std::string key;
  std::string end;
  friend bool operator==(const site_right&, const site_right&) = default;
};

/// The answer to an auth_question, with texts of its own.
struct account_facts {
  bool exists = false;
  bool enabled = false;
  std::vector<std::string> names;
  std::vector<site_right> rights;
};
using facts_result = boost::system::result<account_facts, client::call_error>;

coro::task<client::call_result> repeatedly(command_context* s, kv::command c) {
  return s->call(std::move(c), client::client::repeat::idempotent);
}

coro::task<facts_result> ask_account(command_context* s, kv::auth_question::kind what, std::string name = {}) {
  const client::call_result answer = co_await repeatedly(s, kv::auth_question{.what = what, .name = name});
  const kv::errc said = answer.has_error() ? answer.error().store().code() : kv::errc();
  if (said == kv::errc::user_unknown || said == kv::errc::role_unknown) co_return account_facts();
  const auto* found = reply_of<kv::auth_answer>(answer);
  if (found == nullptr) co_return failure_of(*s, answer);
  account_facts f{
      .exists = true, .enabled = found->enabled, .names = {found->names.begin(), found->names.end()}, .rights = {}};
  for (const kv::permission& p : found->permissions)
    f.rights.push_back({p.type, std::string(p.key), std::string(p.range_end)});
  co_return f;
}

/// Sends the commands in order. One that finds its work done is no error.
coro::task<int> change_all(command_context* s, std::vector<kv::command> all) {
  using enum kv::errc;
  for (kv::command& c : all) {
    const client::call_result answer = co_await repeatedly(s, std::move(c));
    if (!answer.has_error()) continue;
    const kv::errc said = answer.error().store().code();
    const bool is_done = said == user_exists || said == role_exists || said == permission_not_granted ||
                         said == user_unknown || said == role_unknown;
    if (!is_done) co_return complain(answer.error());
  }
  co_return config::exit_code::ok;
}

site_right acceptance_right() {
  return {kv::permission_type::read, std::string(link::acceptance_keys), kv::prefix_end(link::acceptance_keys)};
}

std::vector<site_right> rights_of(const site_terms& t) {
  using enum kv::permission_type;
  std::vector<site_right> all{{read, std::string(link::id_key), {}}};
  all.push_back(acceptance_right());
  for (const std::string& prefix : t.reads) all.push_back({read, prefix, kv::prefix_end(prefix)});
  for (const std::string& prefix : t.writes)
    all.insert(all.end(), {{read_write, prefix, kv::prefix_end(prefix)},
                           {read_write, link::mark_key_of(prefix), {}},
                           {read_write, link::mode_key_of(prefix), {}}});
  return all;
}

/// A site reads only keys whose home is the centre, and no other site may use the keys that it writes.
std::optional<std::string> clash(const site_terms& t, std::string_view other, const std::vector<site_right>& its) {
  for (const site_right& r : its) {
    const bool writes = r.type != kv::permission_type::read;
    std::vector<std::string> mine = t.writes;
    if (writes) mine.insert(mine.end(), t.reads.begin(), t.reads.end());
    for (const std::string& prefix : mine)
      if (!r.end.empty() && overlap(prefix, r.key))
        return std::format("{} overlaps {}, which the site {}{}. Each key has one source", shown(prefix), shown(r.key),
                           shown(other), writes ? " writes" : " reads from the centre");
  }
  return std::nullopt;
}

int refuse_site(const std::string& why) {
  return complain(error(config::exit_code::unavailable, why));
}

/// A copy stays when its site is shut out.
coro::task<int> check_copies(command_context* s, const site_terms* t) {
  const std::string end = kv::prefix_end(kv::mark_keys);
  for (std::string next(kv::mark_keys); !next.empty();) {
    client::client_body body = client::range_read{.request = {.key = next, .range_end = end, .keys_only = true}};
    const client::call_result answer = co_await s->call(std::move(body));
    const auto* marks = body_of<kv::range_reply>(answer);
    if (marks == nullptr) co_return complain(failure_of(*s, answer));
    for (const kv::key_value_view& mark : marks->kvs) {
      const std::string_view copy = mark.key.substr(std::min(kv::mark_keys.size(), mark.key.size()));
      const auto overlaps = [copy](std::string_view prefix) { return overlap(prefix, copy); };
      if (std::ranges::any_of(t->reads, overlaps) ||
          (std::ranges::any_of(t->writes, overlaps) && std::ranges::count(t->writes, copy) == 0))
        co_return refuse_site(std::format(
            "a prefix overlaps {}, which is a copy. Each key has one source. 'quorumd link release' ends a copy",
            shown(copy)));
    }
    next = marks->more && !marks->kvs.empty() ? std::string(marks->kvs.back().key) + '\0' : "";
  }
  co_return config::exit_code::ok;
}

coro::task<int> check_terms(command_context* s, const site_terms* t, std::string role) {
  using kind = kv::auth_question::kind;
  const facts_result user = co_await ask_account(s, kind::user, t->name);
  if (user.has_error()) co_return complain(user.error());
  const facts_result roles = co_await ask_account(s, kind::roles);
  if (roles.has_error()) co_return complain(roles.error());
  // The role is made first, so a user without it was not made for a site.
  if (t->name == kv::root_name || (user->exists && std::ranges::count(roles->names, role) == 0))
    co_return refuse_site(std::format("the user {} is no site. Choose another name", shown(t->name)));
  for (const std::string& other : roles->names) {
    if (other == role || !other.starts_with(site_roles)) continue;
    const facts_result its = co_await ask_account(s, kind::role, other);
    if (its.has_error()) co_return complain(its.error());
    if (const auto why = clash(*t, other.substr(site_roles.size()), its->rights)) co_return refuse_site(*why);
  }
  const int beside_copies = co_await check_copies(s, t);
  if (beside_copies != config::exit_code::ok) co_return beside_copies;
  for (const std::string& prefix : t->writes) {
    const auto found = co_await look_at_prefix(s, prefix);
    if (found.has_error()) co_return complain(found.error());
    if (found->first && !found->second)
      co_return refuse_site(std::format("this cluster has keys under {} that are no copy. To let the site replace "
                                        "them, run 'quorumd link reset --force' with the prefix first",
                                        shown(prefix)));
  }
  co_return config::exit_code::ok;
}

} // namespace

coro::task<boost::system::result<bool, client::call_error>> needs_users(command_context* s) {
  const facts_result status = co_await ask_account(s, kv::auth_question::kind::status);
  if (status.has_error()) co_return status.error();
  co_return status->enabled;
}

coro::task<boost::system::result<std::pair<bool, bool>, client::call_error>> look_at_prefix(command_context* s,
                                                                                            std::string prefix) {
  const std::string end = kv::prefix_end(prefix);
  const std::string mark = link::mark_key_of(prefix);
  kv::txn t;
  t.success.push_back({kv::range_request{.key = prefix, .range_end = end, .count_only = true}});
  t.success.push_back({kv::range_request{.key = mark, .range_end = {}, .count_only = true}});
  const client::call_result answer = co_await repeatedly(s, std::move(t));
  if (answer.has_error()) co_return answer.error();
  const auto* ran = reply_of<kv::txn_reply>(answer);
  if (ran == nullptr || ran->responses.size() != 2) co_return unexpected_answer(s->client);
  const auto has_keys = [&](std::size_t i) {
    const auto* found = std::get_if<kv::range_reply>(&ran->responses[i].what);
    return found != nullptr && found->count != 0;
  };
  co_return std::pair(has_keys(0), has_keys(1));
}

coro::task<int> admit_site(command_context* s, site_terms terms) {
  const std::string role = std::string(site_roles) + terms.name;
  const int checked = co_await check_terms(s, &terms, role);
  if (checked != config::exit_code::ok) co_return checked;
  const facts_result before = co_await ask_account(s, kv::auth_question::kind::role, role);
  if (before.has_error()) co_return complain(before.error());
  const std::vector<site_right> wanted = rights_of(terms);
  const std::string id = hex64(s->entropy.next());
  std::vector<kv::command> all{link::name_home(id), kv::auth_command{kv::add_role{role}}};
  for (const site_right& r : before->rights)
    if (std::ranges::count(wanted, r) == 0)
      all.emplace_back(kv::auth_command{kv::revoke_permission{role, r.key, r.end}});
  for (const site_right& r : wanted)
    if (std::ranges::count(before->rights, r) == 0)
      all.emplace_back(kv::auth_command{kv::grant_permission{role, {r.type, r.key, r.end}}});
  all.emplace_back(kv::auth_command{kv::add_user{terms.name, {}}});
  all.emplace_back(kv::auth_command{kv::grant_role{terms.name, role}});
  const int changed = co_await change_all(s, std::move(all));
  co_return changed;
}

coro::task<std::vector<std::string>> prefixes_read_by_sites(command_context* s) {
  std::vector<std::string> all;
  const facts_result roles = co_await ask_account(s, kv::auth_question::kind::roles);
  if (roles.has_error()) co_return all;
  for (const std::string& role : roles->names) {
    if (!role.starts_with(site_roles)) continue;
    const facts_result its = co_await ask_account(s, kv::auth_question::kind::role, role);
    if (its.has_error()) continue;
    for (const site_right& r : its->rights)
      if (r.type == kv::permission_type::read && can_be_copied(r.key)) all.push_back(r.key);
  }
  co_return all;
}

coro::task<int> show_acceptances_to_sites(command_context* s) {
  const facts_result roles = co_await ask_account(s, kv::auth_question::kind::roles);
  if (roles.has_error()) co_return complain(roles.error());
  const site_right r = acceptance_right();
  std::vector<kv::command> all;
  for (const std::string& role : roles->names) {
    if (!role.starts_with(site_roles)) continue;
    const facts_result its = co_await ask_account(s, kv::auth_question::kind::role, role);
    if (its.has_error()) co_return complain(its.error());
    if (std::ranges::count(its->rights, r) == 0)
      all.emplace_back(kv::auth_command{kv::grant_permission{role, {r.type, r.key, r.end}}});
  }
  const int changed = co_await change_all(s, std::move(all));
  co_return changed;
}

coro::task<int> shut_out_site(command_context* s, std::string name) {
  const std::string role = std::string(site_roles) + name;
  const facts_result known = co_await ask_account(s, kv::auth_question::kind::role, role);
  if (known.has_error()) co_return complain(known.error());
  const std::string report = link::report_key_of(name);
  if (!known->exists)
    co_return refuse_site(
        std::format("there is no site {}. 'quorumd role list' shows sites as link:NAME", shown(name)));
  std::vector<kv::command> all{kv::auth_command{kv::delete_user{name}},
                               kv::delete_range{.key = report, .range_end = {}},
                               kv::auth_command{kv::delete_role{role}}};
  const int changed = co_await change_all(s, std::move(all));
  co_return changed;
}

} // namespace quorumd::cli
