#include "daemon/cli/cluster/member_order.hpp"
#include "daemon/cli/cluster/member_table.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/group_status.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr auto strays_wait_max = std::chrono::seconds(1);
constexpr auto strays_interval = std::chrono::milliseconds(100);

constexpr auto look_interval = std::chrono::milliseconds(100);

int show(const command_context& s, const client::members_reply& m) {
  const client::member_row* leader = leader_of(m);
  if (leader == nullptr)
    return complain(
        error(config::exit_code::unavailable, std::format("{}: this node knows no leader", s.client.endpoint())));
  if (s.json) return print(members_json(m));
  return print(escaped_text(leader->name) + "\n");
}

/// Prints the leader. Right after a transfer there may be none, so it waits for one.
coro::task<int> ask(command_context* s, client::client_body first) {
  const bool transfers = std::holds_alternative<client::leader_transfer>(first);
  const coro::time_point deadline = s->deadline();
  for (client::client_body body = std::move(first);;) {
    const client::call_result answer = co_await s->client.call(std::move(body), deadline);
    const auto* m = body_of<client::members_reply>(answer);
    if (m == nullptr) co_return complain(failure_of(*s, answer));
    if (!transfers || leader_of(*m) != nullptr || s->loop.now() + look_interval >= deadline) co_return show(*s, *m);
    co_await s->loop.timers().sleep_for(look_interval);
    body = client::members_request{};
  }
}

/// A group stays behind if the new leader lags in it.
coro::task<int> transfer_all_groups(command_context* s, client::leader_transfer t) {
  client::client_body body = std::move(t);
  const int code = co_await ask(s, std::move(body));
  if (code != config::exit_code::ok) co_return code;
  const auto has_strays = [](const client::status_row& r) {
    return r.leader == r.id &&
           std::ranges::any_of(r.further, [&](const auto& g) { return g.leader && g.leader != r.id; });
  };
  // A member's row shows its further groups with a delay.
  for (const coro::time_point until = s->loop.now() + strays_wait_max;;) {
    const auto rows = co_await ask_members(s);
    if (rows.has_error() || std::ranges::none_of(*rows, has_strays)) co_return code;
    if (s->loop.now() >= until) {
      remark(std::format("some groups have not followed yet. {}", group_leaders(*rows)));
      co_return code;
    }
    co_await s->loop.timers().sleep_for(strays_interval);
  }
}

int run_leader(const invocation& in) {
  const std::string action = in.argument_count() == 0 ? "show" : in.argument(0);
  if (action != "show" && action != "transfer") return complain(no_such_action(in.command(), action));
  if (action == "show") {
    if (in.argument_count() > 1)
      return complain(usage(std::format("leader show: {} is one argument too many", shown(in.argument(1)))));
    return run_client(in, [](command_context& s) { return ask(&s, client::members_request{}); });
  }
  client::leader_transfer t;
  if (in.argument_count() > 1) {
    t.to = in.argument(1);
    if (const auto valid = check_member(t.to); !valid)
      return complain(usage(std::format("leader transfer: {}", valid.error().message())));
  }
  return run_client(in, [&](command_context& s) { return transfer_all_groups(&s, t); });
}

} // namespace

command_spec leader_command() {
  return {.name = "leader",
          .summary = "print the leader, or transfer the leadership",
          .arguments = {{.name = "show|transfer", .optional = true},
                        {.name = "NODE", .optional = true, .names = name_kind::member}},
          .details =
              "  show             print the leader's name, which is also the default. Exits with 2 if the node that\n"
              "                   answers knows no leader\n"
              "  transfer [NODE]  transfer the leadership to NODE, or to the voter that follows best, and print the\n"
              "                   new leader's name\n"
              "\n"
              "A transfer loses no acknowledged write. New writes wait for the new leader.\n"
              "\n"
              "With several Raft groups, 'show' prints the leader of group 1, and 'quorumd status' shows all. A\n"
              "transfer moves all groups to the new leader, and they spread again after a minute. A member with a\n"
              "higher priority takes them back after five seconds. 'quorumd member update' changes priorities.",
          .examples = {"quorumd leader", "quorumd leader transfer", "quorumd leader transfer n2 --timeout 10s"},
          .run = run_leader};
}

} // namespace quorumd::cli
