
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/client_rows.hpp"

#include <absl/strings/numbers.h>
#include <algorithm>
#include <format>

namespace quorumd::cli {

namespace {

/// An admin socket reaches the other members only from `default`, where it sees all keyspaces.
coro::task<client_sight> ask_all_members(command_context* s, client::clients_request r) {
  client::client_options way = s->options;
  const std::string only = way.endpoints.front().socket_path.empty() ? "" : std::exchange(way.keyspace, "");
  client::client direct(s->loop, s->network, s->entropy, way);
  command_context whole{{s->loop, s->network, s->entropy, direct, way, s->timeout}};
  fleet f(only.empty() ? *s : whole, {});
  client_sight seen = co_await ask_clients(&f, r);
  co_await f.stop();
  co_await direct.stop();
  if (only.empty() || r.action == client::clients_action::close) co_return seen;
  const auto is_foreign = [&only](const auto& row) { return row.keyspace != only; };
  std::erase_if(seen.clients, is_foreign);
  std::erase_if(seen.prefixes, is_foreign);
  co_return seen;
}

coro::task<int> show_clients(command_context* s, const invocation* in, client::clients_request r) {
  client_sight seen = co_await ask_all_members(s, r);
  if (!seen.is_answered && !seen.failures.empty()) co_return complain(seen.failures.front().second);
  const bool closes = r.action == client::clients_action::close;
  if (!closes || seen.clients.empty())
    for (const auto& [member, why] : seen.failures)
      remark(std::format("the clients of {} are missing: {}", member, why.message()));
  if (closes && seen.clients.empty())
    co_return complain(
        error(seen.failures.empty() ? config::exit_code::absent : config::exit_code::unavailable,
              std::format("found no connection {}. 'quorumd clients' lists the open ones", shown(in->argument(1)))));
  std::ranges::stable_sort(seen.clients, std::greater(), [by = in->text("sort")](const client::client_row& c) {
    if (by == "watches" || by == "queued") return static_cast<double>(by == "watches" ? c.watches : c.queued_bytes);
    return by == "bytes" ? c.received_bytes + c.sent_bytes : c.requests;
  });
  if (in->text("sort") == "bytes") std::ranges::stable_sort(seen.prefixes, std::greater(), &client::prefix_row::bytes);
  seen.limit(in->count("limit", UINT64_MAX));
  co_return print(s->json ? clients_json(seen) : clients_tables(seen, r.action));
}

int run_clients(const invocation& in) {
  using enum client::clients_action;
  const std::string action = in.argument_count() == 0 ? "list" : in.argument(0);
  client::clients_request r{action == "close" ? close : action == "busiest" ? busiest : list};
  if (r.action == list && action != "list") return complain(no_such_action(in.command(), action));
  if (r.action != close && in.argument_count() == 2)
    return complain(usage(std::format("clients {} takes no ID", action)));
  if (r.action == close && (in.argument_count() != 2 || !absl::SimpleHexAtoi(in.argument(1), &r.id)))
    return complain(usage("clients close: give the ID of a connection, as 'quorumd clients' lists it"));
  return run_client(in, [&](command_context& s) { return show_clients(&s, &in, r); });
}

} // namespace

command_spec clients_command() {
  return {.name = "clients",
          .summary = "list the connections of all members, find the busiest, or close one",
          .arguments = {{.name = "list|busiest|close", .optional = true}, {.name = "ID", .optional = true}},
          .options = {{"sort", "requests|bytes|watches|queued", option_kind::choice, "the order of the rows"},
                      {"limit", "N", option_kind::positive, "show only the first N"}},
          .details =
              "  list       each open connection. QUEUED is the memory reserved for its requests and replies\n"
              "  busiest    the clients and key prefixes with the most requests, estimated from a sample. It\n"
              "             includes closed connections. A row without an ID sums up several of one host\n"
              "  close ID   close a connection, and print it. Its client may connect again\n"
              "\n"
              "Rates cover the last two to four seconds. With authentication, it needs the role quorumd:monitor,\n"
              "and close needs root.",
          .examples = {"quorumd clients --sort bytes --limit 10", "quorumd clients busiest",
                       "quorumd clients close 3fa41c09e2b7"},
          .run = run_clients};
}

} // namespace quorumd::cli
