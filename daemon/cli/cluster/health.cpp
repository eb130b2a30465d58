#include "daemon/cli/framework/command.hpp"

#include <chrono>

namespace quorumd::cli {
namespace {

/// Time limit without --timeout. Longer than an election, and shorter than the time limit of container health checks.
constexpr std::chrono::milliseconds patience{2000};

coro::task<int> health(command_context* s, std::chrono::milliseconds limit) {
  client::client_body body = client::health_request{};
  const coro::time_point deadline = s->loop.now() + limit;
  const client::call_result answer = co_await s->client.call(std::move(body), deadline);
  const auto* h = body_of<client::health_reply>(answer);
  if (h == nullptr) co_return complain(failure_of(*s, answer));
  if (!h->serving && !s->json)
    complain(s->client.endpoint() + ": cannot serve a linearizable read: " + std::string(h->reason));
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
  const std::chrono::milliseconds limit = in.duration("timeout", patience);
  return run_client(in, [limit](command_context& s) { return health(&s, limit); });
}

} // namespace

command_spec health_command() {
  return {.name = "health",
          .summary = "check that this node can serve a linearizable read",
          .details = "For container health checks. Exits with 0 if it can, otherwise with 2 and the reason. Without\n"
                     "--timeout, it waits up to 2 s. Of several endpoints, it checks the first that answers.",
          .examples = {"quorumd health", "quorumd health --endpoint 127.0.0.1:12379 --timeout 1s"},
          .run = run_health};
}

} // namespace quorumd::cli
