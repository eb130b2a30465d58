#include "daemon/cli/framework/answers.hpp"

#include <utility>

namespace quorumd::cli {

client::call_error unexpected_answer(const command_context& s) {
  return {wire::request_errc::internal, s.client.endpoint(), "the server sent an answer of the wrong kind"};
}

coro::task<boost::system::result<std::vector<client::status_row>, client::call_error>> ask_members(command_context* s) {
  client::client_body body = client::status_request{.all = true};
  const coro::time_point deadline = s->deadline();
  client::call_result answer = co_await s->client.call(std::move(body), deadline);
  if (answer.has_error()) co_return answer.error();
  auto* const found = std::get_if<client::status_reply>(&answer->reply.body);
  if (found == nullptr) co_return unexpected_answer(*s);
  co_return std::move(found->rows);
}

} // namespace quorumd::cli
