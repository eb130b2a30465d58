#include "daemon/cli/framework/views/keyspace_calls.hpp"

#include "daemon/cli/framework/access/command_context.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::uint32_t keyspaces_of_each_kind = 5;
/// A member in trouble must not delay the frame for long.
constexpr std::chrono::milliseconds keyspaces_timeout{1000};

bool is_lasting_refusal(wire::request_errc code) {
  using enum wire::request_errc;
  return code == invalid || code == denied || code == refused || code == store;
}

} // namespace

coro::task<keyspaces_result> ask_keyspaces(command_context* s, client::keyspace_request r) {
  using repeat = client::client::repeat;
  const repeat how = r.action == client::keyspace_action::finish ? repeat::idempotent : repeat::certain;
  client::client_body body = std::move(r);
  const client::call_result answer = co_await s->call(std::move(body), how);
  const auto* reply = body_of<client::keyspaces_reply>(answer);
  if (reply == nullptr) co_return failure_of(*s, answer);
  co_return *reply;
}

coro::task<keyspace_result> ask_keyspace(command_context* s, client::keyspace_request r) {
  keyspaces_result answer = co_await ask_keyspaces(s, std::move(r));
  if (answer.has_error()) co_return answer.error();
  if (answer->rows.size() != 1) co_return unexpected_answer(s->client);
  co_return std::move(answer->rows.front());
}

coro::task<keyspace_sight> look_at_keyspaces(command_context* s, bool refused) {
  keyspace_sight sight{.refused = refused};
  if (refused || !s->options.keyspace.empty()) co_return sight;
  command_context hurried = *s;
  hurried.timeout = std::min(s->timeout, keyspaces_timeout);
  static constexpr std::array kinds{client::keyspace_action::busiest, client::keyspace_action::largest};
  for (const client::keyspace_action kind : kinds) {
    client::keyspace_request question{.action = kind, .part = keyspaces_of_each_kind};
    keyspaces_result answer = co_await ask_keyspaces(&hurried, std::move(question));
    if (answer.has_error()) co_return keyspace_sight{.refused = is_lasting_refusal(answer.error().code())};
    if (answer->total == 0) break;
    if (std::exchange(sight.boot, s->client.server().boot) != s->client.server().boot) sight.rows.clear();
    sight.total = answer->total;
    for (client::keyspace_row& row : answer->rows)
      if (std::ranges::count(sight.rows, row.id, &client::keyspace_row::id) == 0) sight.rows.push_back(std::move(row));
  }
  sight.member = s->client.node_name();
  sight.at = s->loop.now();
  co_return sight;
}

} // namespace quorumd::cli
