#include "daemon/cli/accounts/account_calls.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/password_input.hpp"

#include <format>
#include <string>
#include <utility>

namespace quorumd::cli {
namespace {

/// The node hashes the password: it is not to be in the log.
coro::task<int> send_password(command_context* s, const named_user* u, client::password_use what, std::string said) {
  client::client_body body = client::password_request{.what = what, .name = u->name, .password = u->password};
  const client::call_result answer = co_await s->call(std::move(body));
  co_return report_change(*s, answer, said);
}

int run_with_password(const invocation& in, client::password_use what) {
  // NAME:PASSWORD would make this the user 'system', with a password that everybody can guess.
  if (in.argument(1).starts_with("system:serviceaccount:"))
    return complain(usage("user: a service account of Kubernetes logs in with its token, and has no password. Add it "
                          "with 'user add NAME --no-password'"));
  named_user u = parse_user(in.argument(1));
  if (u.password.contains(':'))
    remark(std::format("the name ends at the first colon, so the user is {}, and the rest is its password. For a name "
                       "with colons, use 'user add NAME --no-password'",
                       shown(u.name)));
  if (!u.has_password) {
    auto password = read_new_password(u.name);
    if (password.has_error()) return complain(password.error());
    u.password = std::move(*password);
  }
  if (u.password.empty())
    return complain(usage("user: the password is empty. For a user with a certificate, use 'user add --no-password'"));
  const bool adds = what == client::password_use::add_user;
  const std::string said = adds ? std::format("User {} was added", shown(u.name)) : "The password was changed";
  return run_client(in, [&](command_context& s) { return send_password(&s, &u, what, said); });
}

int run_user(const invocation& in) {
  const std::vector<account_action> known{
      {"list", {}, {}},
      {"show", "get", {"NAME"}},
      {"add", {}, {"NAME"}},
      {"delete", {}, {"NAME"}},
      {"password", "passwd", {"NAME"}},
      {"grant", "grant-role", {"NAME", "ROLE"}},
      {"revoke", "revoke-role", {"NAME", "ROLE"}},
  };
  const auto found = find_action(in, known);
  if (found.has_error()) return complain(found.error());
  const std::string_view action = (*found)->name;
  if (in.has("no-password") && action != "add") return complain(usage("user: --no-password is for 'user add'"));
  if (action == "list")
    return run_client(
        in, [](command_context& s) { return ask_accounts(&s, {.what = kv::auth_question::kind::users}, names_text); });
  const std::string& name = in.argument(1);
  if (action == "show")
    return run_client(in, [&](command_context& s) {
      return ask_accounts(&s, {.what = kv::auth_question::kind::user, .name = name}, names_text);
    });
  if (action == "add" && !in.has("no-password")) return run_with_password(in, client::password_use::add_user);
  if (action == "password") return run_with_password(in, client::password_use::set_password);
  const auto change = [&](auto what, const std::string& said) {
    return run_client(in, [&](command_context& s) { return change_accounts(&s, {what}, said); });
  };
  if (action == "add")
    return change(kv::add_user{.name = name, .password = {}}, std::format("User {} was added", shown(name)));
  if (action == "delete") return change(kv::delete_user{name}, std::format("User {} was deleted", shown(name)));
  const std::string& role = in.argument(2);
  if (action == "grant")
    return change(kv::grant_role{.user = name, .role = role},
                  std::format("User {} has role {}", shown(name), shown(role)));
  return change(kv::revoke_role{.user = name, .role = role},
                std::format("User {} no longer has role {}", shown(name), shown(role)));
}

} // namespace

command_spec user_command() {
  return {.name = "user",
          .summary = "list and change users, their passwords and roles",
          .arguments = {{.name = "list|show|add|delete|password|grant|revoke"},
                        {.name = "NAME", .optional = true},
                        {.name = "ROLE", .optional = true}},
          .options = {{"no-password", "", option_kind::flag, "add: only a certificate or a JWT identifies the user"}},
          .details = "add and password read the password twice from the terminal, or a line from standard input;\n"
                     "NAME:PASSWORD gives it at once, and shows it to everybody who lists the processes. show prints\n"
                     "the user's roles. Permissions belong to roles: see 'quorumd help role'. They count once\n"
                     "authentication is on: see 'quorumd help auth'.",
          .examples = {"quorumd user add alice", "quorumd user grant alice reader", "quorumd user show alice",
                       "quorumd user password alice < new-password"},
          .run = run_user};
}

} // namespace quorumd::cli
