#include "coro/utc.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/end_signals.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/client/guard/claim.hpp"
#include "daemon/client/guard/guarded_command.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <format>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// Pause after a failure, so that a cluster that is down is not asked without end.
constexpr std::chrono::milliseconds listens_again{500};
constexpr std::chrono::seconds reads_again{5};

struct claim_wanted {
  std::string name;
  std::string value;
  std::chrono::seconds ttl{60};
  std::vector<std::string> command; ///< runs while the claim is held; empty: the claim is held until a signal comes
  std::optional<std::chrono::milliseconds> wait_max; ///< maximum wait for the name; empty: no limit
  std::optional<std::chrono::milliseconds> kill_after{};
};

std::string held_text(const std::string& name, const std::optional<client::claim_holder>& by) {
  if (!by) return std::format("{} is held", shown(name));
  return std::format("{} is held by {}{}", shown(name), escaped_text(by->value.empty() ? by->key : by->value),
                     by->has_lease ? ""
                                   : std::format(" (the key {} has no lease, so it never expires)", shown(by->key)));
}

int complain_of_claim(const client::claim_failure& f, const std::string& name) {
  using config::exit_code::not_yet, config::exit_code::unavailable;
  switch (f.what) {
    using enum client::claim_failure::kind;
  case lost:
    return complain(error(unavailable, "the lease has ended or its key is gone, so somebody else may have the name"));
  case ran_out:
    return complain(error(unavailable, "no member renewed the lease in time, so somebody else may have the name"));
  case refused:
    static_cast<void>(complain(f.call)); // a lost lock has its own exit code
    return complain(error(unavailable, "the cluster refused to renew the lease, so somebody else may have the name"));
  case blocked:
    return complain(error(unavailable, client::without_lease(escaped_text(f.holder->key))));
  case held:
    return complain(error(not_yet, held_text(name, f.holder)));
  case time_is_over:
    return complain(error(not_yet, std::format("the time to wait for {} is over: {}", shown(name), f.call.message())));
  case call_failed:
    break;
  }
  return complain(f.call);
}

coro::task<int> run_held(client::claim* held, const claim_wanted* w) {
  client::back_up_guard();
  client::guarded_command command(
      w->command, {{"QUORUMD_LOCK_KEY", held->key()}, {"QUORUMD_LOCK_REVISION", std::to_string(held->fence().value())}},
      held->limit());
  const auto failed = co_await held->run(&command, w->kill_after);
  if (failed) co_return complain_of_claim(*failed, w->name);
  if (command.left_processes())
    remark(std::format("the command has left processes in the background. They run on without {}", shown(w->name)));
  const auto code = command.outcome();
  co_return code ? *code : complain(usage(std::format("{}: {}", w->command.front(), code.error().message())));
}

coro::task<int> hold(client::claim* held, const claim_wanted* w) {
  const auto failed = co_await held->hold();
  co_return failed ? complain_of_claim(*failed, w->name) : config::exit_code::ok;
}

int say_held(const command_context& s, const client::claim& held, const claim_wanted& w, bool elected) {
  std::string out;
  if (s.json) {
    json_writer j(out);
    j.begin_object().bytes("key", held.key());
    if (elected) j.bytes("value", w.value);
    j.number("revision", held.fence().value()).end_object();
  } else {
    append_escaped(out, held.key());
    if (elected) {
      out += '\t';
      append_escaped(out, w.value);
    }
  }
  return print(out + "\n");
}

coro::task<int> with_claim(command_context* s, client::claim* mine, const claim_wanted* w, bool elected) {
  const coro::time_point until = w->wait_max ? s->loop.now() + *w->wait_max : coro::time_point::max();
  const auto say_waiting = [w](const auto& by) { remark(std::format("{}. Waiting for it", held_text(w->name, by))); };
  client::claim::outcome failed = co_await mine->enter();
  if (!failed) failed = co_await mine->wait(until, say_waiting);
  if (failed) co_return complain_of_claim(*failed, w->name);
  if (asked_to_end()) co_return config::exit_code::unavailable; // interrupted before it got the name
  if (w->command.empty())
    if (const int code = say_held(*s, *mine, *w, elected); code != config::exit_code::ok) co_return code;
  auto holding = w->command.empty() ? hold(mine, w) : run_held(mine, w);
  const int code = co_await std::move(holding);
  co_await mine->announce_release();
  co_return code;
}

coro::task<int> run_claim(command_context* s, const claim_wanted* w, bool elected) {
  heed_signals();
  client::claim mine(*s, w->name, w->value, w->ttl, asked_to_end);
  const int code = co_await with_claim(s, &mine, w, elected);
  co_await mine.leave();
  co_return code;
}

/// Prints who has the name, now and after each change.
coro::task<int> listen(command_context* s, std::string name) {
  const client::name_queue all(name);
  std::string shown_key;
  std::string shown_value;
  for (bool begun = false;; begun = true) {
    client::client_body body = client::range_read{.request = all.holder(), .serializable = false};
    const client::call_result answer = co_await s->call(std::move(body));
    const auto* oldest = body_of<kv::range_reply>(answer);
    if (oldest == nullptr) {
      if (!begun) co_return complain(failure_of(*s, answer));
      co_await s->loop.timers().sleep_for(listens_again);
      continue;
    }
    if (!oldest->kvs.empty() && (oldest->kvs[0].key != shown_key || oldest->kvs[0].value != shown_value)) {
      shown_key = oldest->kvs[0].key;
      shown_value = oldest->kvs[0].value;
      std::string out;
      if (s->json) {
        json_writer w(out);
        append_json(w, shown_part::both, oldest->kvs[0]);
        out += '\n';
      } else {
        append_line(out, spelling::escaped, shown_part::both, oldest->kvs[0]);
      }
      int code = config::exit_code::ok;
      if (!print_part(out, code)) co_return code;
    }
    // A member that is cut off sees no changes, and a restored cluster has other revisions. So it reads again in time.
    const coro::time_point until = s->loop.now() + reads_again;
    for (kv::change_place next{oldest->revision.next()}; s->loop.now() < until;) {
      client::client_body changes =
          client::watch_request{.key = all.prefix(),
                                .range_end = all.end(),
                                .start = next,
                                .wait = std::min(std::chrono::milliseconds(1000), s->timeout / 2)};
      const coro::time_point by = s->deadline();
      const client::call_result came = co_await s->client.call(std::move(changes), by);
      const auto* reply = body_of<client::watch_reply>(came);
      if (reply == nullptr || !reply->events.empty()) break;
      next = reply->next;
    }
  }
}

/// The value of the lock's key, for others who wait: `host7, process 4711, since 2026-12-22T17:03:05Z`
std::string this_holder() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  const std::string since = coro::utc_text(static_cast<std::uint64_t>(std::time(nullptr)) * 1000);
  return std::format("{}, process {}, since {}", host, ::getpid(), since);
}

result<claim_wanted> claim_of(const invocation& in, std::size_t command_from) {
  claim_wanted w{.name = in.argument(0), .value = {}, .ttl = std::chrono::seconds(60), .command = {}};
  if (w.name.empty()) return usage(std::format("{}: the name is empty", in.command().name));
  const auto ttl = in.duration("ttl", std::chrono::seconds(60));
  w.ttl = std::chrono::seconds((ttl.count() + 999) / 1000);
  if (in.has("try") && in.has("wait"))
    return usage(std::format("{}: --try does not wait. Use either --try or --wait", in.command().name));
  if (in.has("wait") || in.has("timeout")) w.wait_max = in.duration(in.has("wait") ? "wait" : "timeout", {});
  if (in.has("try")) w.wait_max = std::chrono::milliseconds(0);
  for (std::size_t i = command_from; i < in.argument_count(); ++i) w.command.push_back(in.argument(i));
  if (in.has("kill-after")) {
    if (w.command.empty()) return usage(std::format("{}: --kill-after needs a COMMAND", in.command().name));
    w.kill_after = std::min<std::chrono::milliseconds>(in.duration("kill-after", {}), std::chrono::years(1));
  }
  return w;
}

option_spec kill_after_option() {
  return {"kill-after", "30s", option_kind::duration, "after a signal, give the command this long before SIGKILL"};
}

int run_lock(const invocation& in) {
  auto w = claim_of(in, 1);
  if (w.has_error()) return complain(w.error());
  w->value = this_holder();
  return run_client(in, [&](command_context& s) { return run_claim(&s, &*w, false); });
}

int run_elect(const invocation& in) {
  auto w = claim_of(in, 2);
  if (w.has_error()) return complain(w.error());
  const bool listens = in.has("listen");
  if (listens && (in.argument_count() > 1 || in.has("ttl") || in.has("wait") || in.has("try")))
    return complain(usage("elect: --listen only prints who is elected. It takes no VALUE and no other options"));
  if (listens) return run_client(in, [&](command_context& s) { return listen(&s, w->name); });
  if (in.argument_count() < 2) return complain(usage("elect: VALUE is missing. To see who is elected, use --listen"));
  w->value = in.argument(1);
  return run_client(in, [&](command_context& s) { return run_claim(&s, &*w, true); });
}

} // namespace

command_spec lock_command() {
  return {
      .name = "lock",
      .summary = "run a command while holding a lock",
      .arguments = {{"NAME"}, {"COMMAND", true, true}},
      .options = {{"ttl", "60s", option_kind::duration, "how long a silent holder keeps the lock"},
                  {"wait", "30s", option_kind::duration, "give up after this time, with exit code 75"},
                  {"try", "", option_kind::flag, "give up at once if the lock is held, with exit code 75"},
                  kill_after_option()},
      .details = "Waits until all earlier claims to NAME have ended, then runs the COMMAND after -- and returns its\n"
                 "exit code. Without COMMAND, it prints the lock's key and holds the lock until it is interrupted.\n"
                 "\n"
                 "The lock is the key NAME/LEASE, which etcd's clients use too. It ends with the command, or --ttl\n"
                 "after the holder's last sign of life. The command gets the key in QUORUMD_LOCK_KEY, and a fencing\n"
                 "token that rises with every holder in QUORUMD_LOCK_REVISION.\n"
                 "\n"
                 "If the lock is lost or cannot be renewed, the command and all its processes get SIGTERM and then\n"
                 "SIGKILL, and the exit code is 2. They also end if quorumd is killed or stopped. After a signal to\n"
                 "quorumd they get SIGTERM, and the lock is held until all have ended.\n"
                 "\n"
                 "While it waits, it prints who holds the lock: host, process and start time. --wait, --try and\n"
                 "--timeout limit the wait.",
      .examples = {"quorumd lock nightly -- /usr/local/bin/backup", "quorumd lock migration --ttl 10s -- make migrate",
                   "quorumd lock nightly --try -- /usr/local/bin/backup"},
      .run = run_lock,
      .lasting = true};
}

command_spec elect_command() {
  return {.name = "elect",
          .summary = "stand for election under a name, or print who is elected",
          .arguments = {{"NAME"}, {"VALUE", true}, {"COMMAND", true, true}},
          .options = {{"listen", "", option_kind::flag, "print who is elected, now and after each change"},
                      {"ttl", "60s", option_kind::duration, "how long a silent winner stays elected"},
                      {"wait", "30s", option_kind::duration, "give up after this time, with exit code 75"},
                      {"try", "", option_kind::flag, "give up at once if somebody is elected, with exit code 75"},
                      kill_after_option()},
          .details =
              "Waits until all earlier candidates have left. Then it prints its key and VALUE and stays elected\n"
              "until it is interrupted. With a COMMAND after --, it runs that instead, as 'lock' does. etcd's\n"
              "clients take part in the same election.",
          .examples = {"quorumd elect scheduler host7", "quorumd elect scheduler host7 -- /usr/bin/scheduler",
                       "quorumd elect scheduler --listen"},
          .run = run_elect,
          .lasting = true};
}

} // namespace quorumd::cli
