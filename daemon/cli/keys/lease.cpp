#include "config/values.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/keys/lease_name.hpp"
#include "daemon/client/lease_life.hpp"

#include <format>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::cli {
namespace {

int print_json(const std::function<void(json_writer&)>& fill) {
  json_writer w;
  w.begin_object();
  fill(w);
  return print(w.end_object().line());
}

coro::task<int> grant(command_context* s, kv::grant_lease g) {
  const client::call_result answer = co_await send(s, g, again::no);
  const auto* made = reply_of<kv::grant_lease_reply>(answer);
  if (made == nullptr) co_return complain(failure_of(*s, answer));
  if (!s->json) co_return print(hex64(made->id.value()) + "\n");
  co_return print_json([&](json_writer& w) {
    w.text("id", hex64(made->id.value())).number("ttl_s", static_cast<std::uint64_t>(made->ttl_s));
  });
}

coro::task<int> revoke(command_context* s, lease_id id) {
  const client::call_result answer = co_await send(s, kv::revoke_lease{id}, again::no);
  const auto* done = body_of<kv::reply>(answer);
  if (done == nullptr) co_return complain(failure_of(*s, answer));
  if (!s->json) co_return print("OK\n");
  co_return print_json([&](json_writer& w) { w.number("revision", done->revision.value()); });
}

/// Asks the leader. The request is idempotent.
coro::task<client::call_result> ask(command_context* s, kv::lease_question q) {
  return s->call(kv::command(q), client::client::repeat::idempotent);
}

int no_such_lease(lease_id id) {
  complain(std::format("there is no lease {}", hex64(id.value())));
  return config::exit_code::absent;
}

coro::task<int> show_time(command_context* s, lease_id id, bool keys) {
  std::string after;
  std::string text;
  std::string json;
  json_writer w(json);
  for (bool begun = false, more = true; more; begun = true) {
    const client::call_result answer =
        co_await ask(s, {.what = kv::lease_question::kind::time, .id = id, .keys = keys, .after = after});
    const auto* a = reply_of<kv::lease_answer>(answer);
    if (a == nullptr) co_return complain(failure_of(*s, answer));
    if (a->ttl_s < 0) co_return no_such_lease(id);
    if (!begun) {
      const auto left = static_cast<std::uint64_t>(a->ttl_s);
      const auto granted = static_cast<std::uint64_t>(a->granted_ttl_s);
      text = std::format("{} s of {} s are left\n", left, granted);
      w.begin_object().text("id", hex64(id.value())).number("ttl_s", left).number("granted_ttl_s", granted);
      if (keys) w.key("keys").begin_array();
    }
    for (const std::string_view key : a->keys) {
      append_escaped(text, key);
      text += '\n';
      w.begin_object().bytes("key", key).end_object();
    }
    more = a->more && !a->keys.empty();
    if (more) after = a->keys.back();
  }
  if (keys) w.end_array();
  w.end_object();
  co_return print(s->json ? json + "\n" : text);
}

coro::task<int> list(command_context* s) {
  std::string text;
  std::string json;
  json_writer w(json);
  w.begin_object().key("leases").begin_array();
  lease_id after;
  for (bool more = true; more;) {
    const client::call_result answer = co_await ask(s, {.what = kv::lease_question::kind::list, .id = after});
    const auto* a = reply_of<kv::lease_answer>(answer);
    if (a == nullptr) co_return complain(failure_of(*s, answer));
    for (const lease_id id : a->leases) {
      text += hex64(id.value()) + "\n";
      w.text(hex64(id.value()));
    }
    after = a->continues_after();
    more = static_cast<bool>(after);
  }
  w.end_array().end_object();
  co_return print(s->json ? json + "\n" : text);
}

/// Renews the lease until it ends, or once.
coro::task<int> keep_alive(command_context* s, lease_id id, bool once) {
  client::lease_life life(id);
  for (bool lost = false;;) {
    const auto answer = co_await client::renew(&s->loop, &s->client, &life, s->timeout);
    const coro::duration pause = life.pause();
    if (answer.has_error()) {
      if (once || answer.error().refuses_log_in()) co_return complain(answer.error());
      if (!std::exchange(lost, true)) remark(std::format("{}. Trying again", answer.error().message()));
      co_await s->loop.timers().sleep_for(pause);
      continue;
    }
    lost = false;
    if (life.has_ended()) co_return no_such_lease(id);
    s->client.remember_owner();
    std::string line = std::format("renewed for {} s\n", *answer);
    if (s->json)
      line = json_writer().begin_object().number("ttl_s", static_cast<std::uint64_t>(*answer)).end_object().line();
    int code = config::exit_code::ok;
    if (!print_part(line, code) || once) co_return code;
    co_await s->loop.timers().sleep_for(pause);
  }
}

/// A number of seconds, or a duration such as 90s. Rounds up.
std::optional<std::int64_t> seconds_in(const std::string& text) {
  if (const auto n = parse_number<std::int64_t>(text)) return n;
  const auto d = config::parse_duration(text);
  if (!d) return std::nullopt;
  return (d->count() + 999) / 1000;
}

int run_grant(const invocation& in) {
  const auto ttl = seconds_in(in.argument(1));
  if (!ttl || *ttl <= 0) {
    const std::string why = config::duration_hint(in.argument(1));
    return complain(usage(std::format("lease grant: expected a time such as 60 (seconds), 90s or 5m, and got {}{}",
                                      shown(in.argument(1)), why.empty() ? "" : ": " + why)));
  }
  kv::grant_lease g{.id = {}, .ttl_s = *ttl};
  if (in.has("id")) {
    const auto id = lease_named(in.text("id"));
    if (id.has_error()) return complain(id.error());
    g.id = *id;
  }
  return run_client(in, [&](command_context& s) { return grant(&s, g); });
}

int run_lease(const invocation& in) {
  const std::string& given = in.argument(0);
  const std::string action = given == "timetolive" ? "ttl" : given; // etcdctl's name for it
  const bool lists = action == "list";
  if (!lists && action != "grant" && action != "revoke" && action != "ttl" && action != "keep-alive")
    return complain(no_such_action(in.command(), action));
  for (const auto& [option, of] : {std::pair("id", "grant"), std::pair("keys", "ttl"), std::pair("once", "keep-alive")})
    if (in.has(option) && action != of)
      return complain(usage(std::format("lease {}: --{} is for 'lease {}'", action, option, of)));
  const std::size_t wanted = lists ? 1 : 2;
  if (in.argument_count() > wanted)
    return complain(usage(std::format("lease {}: {} is one argument too many", action, shown(in.argument(wanted)))));
  if (in.argument_count() < wanted)
    return complain(
        usage(std::format("lease {}: {}", action,
                          action == "grant" ? "TTL is missing, such as 60 (seconds), 90s or 5m" : "ID is missing")));
  if (lists) return run_client(in, [](command_context& s) { return list(&s); });
  if (action == "grant") return run_grant(in);
  const auto id = lease_named(in.argument(1));
  if (id.has_error()) return complain(id.error());
  if (action == "revoke") return run_client(in, [&](command_context& s) { return revoke(&s, *id); });
  if (action == "ttl") return run_client(in, [&](command_context& s) { return show_time(&s, *id, in.has("keys")); });
  return run_client(in, [&](command_context& s) { return keep_alive(&s, *id, in.has("once")); });
}

} // namespace

command_spec lease_command() {
  return {
      .name = "lease",
      .summary = "grant, renew and revoke leases, which delete their keys when they end",
      .arguments = {{.name = "grant|revoke|ttl|keep-alive|list"}, {.name = "TTL|ID", .optional = true}},
      .options = {{"id", "ID", option_kind::text, "grant: use this id instead of a new one"},
                  {"keys", "", option_kind::flag, "ttl: also list the attached keys"},
                  {"once", "", option_kind::flag, "keep-alive: renew once and exit"}},
      .details =
          "  grant TTL      create a lease that ends after TTL (seconds, or 90s, 5m; at least 2 s), and print its id\n"
          "  keep-alive ID  renew the lease until interrupted\n"
          "  ttl ID         print how much time the lease has left\n"
          "  revoke ID      end the lease now\n"
          "  list           print the ids of all leases\n"
          "\n"
          "'put --lease ID' attaches a key to a lease. All attached keys are deleted when the lease ends. Ids\n"
          "are hexadecimal. ttl and keep-alive exit with 1 if the lease does not exist.",
      .examples = {"quorumd lease grant 60", "quorumd put worker/7 busy --lease 326963a02758b527",
                   "quorumd lease keep-alive 326963a02758b527", "quorumd lease ttl 326963a02758b527 --keys"},
      .run = run_lease,
      .lasting = true};
}

} // namespace quorumd::cli
