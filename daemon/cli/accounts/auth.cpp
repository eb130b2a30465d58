#include "daemon/cli/accounts/account_calls.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/kv/result.hpp"

#include <string>

namespace quorumd::cli {
namespace {

std::string status_text(const kv::auth_answer& a, bool json) {
  if (!json) return a.enabled ? "Authentication is on\n" : "Authentication is off\n";
  return json_writer().begin_object().boolean("enabled", a.enabled).number("revision", a.revision).end_object().line();
}

/// The user root gets the role root first, as with etcdctl.
coro::task<int> enable(command_context* s) {
  const kv::auth_command grant{kv::grant_role{.user = kv::root_name, .role = kv::root_name}};
  const client::call_result granted = co_await send(s, grant, again::no);
  if (granted.has_error() && granted.error().store().code() == kv::errc::user_unknown)
    co_return complain(usage("authentication needs the user root. Add it with 'quorumd user add root'"));
  if (granted.has_error()) co_return complain(granted.error());
  const int code = co_await change_accounts(s, {kv::enable_auth{}}, "Authentication is on");
  co_return code;
}

int run_auth(const invocation& in) {
  const std::vector<account_action> known{{"status", {}, {}}, {"enable", {}, {}}, {"disable", {}, {}}};
  const auto found = find_action(in, known);
  if (found.has_error()) return complain(found.error());
  if ((*found)->name == "enable") return run_client(in, [](command_context& s) { return enable(&s); });
  if ((*found)->name == "disable")
    return run_client(in, [](command_context& s) {
      return change_accounts(&s, {kv::disable_auth{}}, "Authentication is off: everybody may do everything");
    });
  return run_client(
      in, [](command_context& s) { return ask_accounts(&s, {.what = kv::auth_question::kind::status}, status_text); });
}

} // namespace

command_spec auth_command() {
  return {.name = "auth",
          .summary = "switch authentication on and off",
          .arguments = {{.name = "status|enable|disable"}},
          .details = "While authentication is on, every request needs a user: --user NAME, QUORUMD_USER, or a client\n"
                     "certificate. Add the user root first; enable gives it the role root. The admin\n"
                     "socket needs no user, and can give root another password with\n"
                     "'quorumd user password root --socket PATH'.",
          .examples = {"quorumd user add root", "quorumd auth enable", "quorumd auth status --user root"},
          .run = run_auth};
}

} // namespace quorumd::cli
