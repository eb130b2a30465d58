#include "daemon/cli/framework/keyspace_calls.hpp"

#include "daemon/cli/framework/command_context.hpp"

#include <utility>

namespace quorumd::cli {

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
  if (answer->rows.size() != 1) co_return unexpected_answer(*s);
  co_return std::move(answer->rows.front());
}

} // namespace quorumd::cli
