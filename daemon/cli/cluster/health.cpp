#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/command.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <format>

namespace quorumd::cli {
namespace {

/// Time limit without --timeout. Longer than an election, and shorter than the time limit of container health checks.
constexpr std::chrono::milliseconds patience{2000};

/// Nothing announces a node that starts, so --wait asks again after this time.
constexpr std::chrono::milliseconds health_pause{20};

/// Whether a later question may get a better answer. A wrong password stays wrong.
bool may_recover(const client::call_result& answer) {
  if (answer.has_error()) return answer.error().is_transient() && !answer.error().refuses_log_in();
  const auto* const h = body_of<client::health_reply>(answer);
  return h != nullptr && !h->serving;
}

struct health_wait {
  coro::duration left;
  bool may_use_socket = false;  ///< the default socket is preferred as soon as it exists
  bool socket_appeared = false; ///< health() has printed nothing, and must run again
};

coro::task<int> health(command_context* s, const invocation* in, health_wait* wait) {
  const std::chrono::milliseconds limit = in->duration("timeout", patience);
  const coro::time_point until = s->loop.now() + wait->left;
  client::call_result answer = client::call_error();
  for (;;) {
    client::client_body body = client::health_request{};
    const coro::time_point deadline = std::min(s->loop.now() + limit, until);
    answer = co_await s->client.call(std::move(body), deadline);
    if (!in->has("wait") || !may_recover(answer) || s->loop.now() + 2 * health_pause >= until) break;
    co_await s->loop.timers().sleep_for(health_pause);
    wait->left = until - s->loop.now();
    wait->socket_appeared =
        wait->may_use_socket && s->options.endpoints.front().socket_path.empty() && ::access(default_socket, F_OK) == 0;
    if (wait->socket_appeared) co_return config::exit_code::unavailable;
  }
  const auto* h = body_of<client::health_reply>(answer);
  if (h == nullptr) co_return complain(failure_of(*s, answer));
  if (!h->serving && !s->json)
    complain(std::format("{}: cannot serve a linearizable read: {}", s->client.endpoint(), h->reason));
  std::string out;
  if (s->json) {
    json_writer w(out);
    w.begin_object().text("endpoint", s->client.endpoint()).boolean("serving", h->serving);
    w.text("reason", h->reason).end_object();
    out += '\n';
  } else if (h->serving) {
    out = "ok\n";
  }
  const int code = print(out);
  co_return h->serving ? code : config::exit_code::unavailable;
}

int run_health(const invocation& in) {
  const auto whole = with_context(in, remarks::none);
  const endpoint_variables variables{std::getenv(endpoint_variable), std::getenv(endpoints_variable)};
  health_wait wait{in.duration("wait", in.duration("timeout", patience)),
                   whole && names_no_endpoint(*whole, variables)};
  const auto ask = [&] { return run_client(in, [&](command_context& s) { return health(&s, &in, &wait); }); };
  const int code = ask();
  wait.may_use_socket = false;
  return wait.socket_appeared ? ask() : code;
}

} // namespace

command_spec health_command() {
  return {.name = "health",
          .summary = "check that this node can serve a linearizable read",
          .options = {{"wait", "30s", option_kind::duration, "ask again for this long, for a node that starts"}},
          .details = "For container health checks. Exits with 0 if it can, otherwise with 2 and the reason. Without\n"
                     "--timeout, it waits up to 2 s. Of several endpoints, it checks the first that answers.",
          .examples = {"quorumd health", "quorumd health --endpoint 127.0.0.1:12379 --timeout 1s",
                       "quorumd health --wait 30s && ./run-tests"},
          .run = run_health};
}

} // namespace quorumd::cli
