#include "daemon/client/receipt_call.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/validate_command.hpp"
#include "daemon/receipt/statement.hpp"
#include "daemon/receipt/verify.hpp"

#include <cstring>
#include <format>
#include <string_view>
#include <utility>
#include <variant>

namespace quorumd::client {
namespace {

/// As text, so that a person can pass it on.
std::string draw_nonce(coro::entropy& entropy) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
  std::string nonce(16, ' ');
  for (char& c : nonce) c = letters[entropy.next() % letters.size()];
  return nonce;
}

} // namespace

coro::task<call_result> call_with_receipt(client* c, coro::entropy* entropy, const kv::command* command,
                                          std::string nonce, coro::time_point deadline, std::string* receipt) {
  kv::result<void> valid = kv::validate(*command, kv::widest_limits);
  if (valid) valid = kv::check_encodable(*command);
  if (!valid) co_return call_error(request_errc::store, {}, valid.error().message(), valid.error());
  if (nonce.empty()) nonce = draw_nonce(*entropy);
  const auto* const t = std::get_if<kv::txn>(command);
  client_body body = receipt_request{receipt::encoded_command(*command), nonce, t != nullptr && kv::only_reads(*t)};
  call_result answer = co_await c->call(std::move(body), deadline);
  if (!answer) co_return answer;
  const auto failure = [c](const std::string& what) { return call_error(request_errc::unknown, c->endpoint(), what); };
  auto* const given = std::get_if<receipt_reply>(&answer->reply.body);
  if (given == nullptr) co_return failure("the server sent an answer of the wrong kind");
  const chunk_arena::piece kept = chunk_arena(1024).allocate(given->outcome.size() + 1);
  std::memcpy(kept.data, given->outcome.data(), given->outcome.size());
  const auto outcome = kv::decode_result({kept.data, given->outcome.size()});
  if (!outcome) co_return failure("the server sent a malformed answer");
  if (!*outcome) co_return call_error(request_errc::store, c->endpoint(), outcome->error().message(), outcome->error());
  const auto proved = receipt::verify(receipt::standard_verifier(), given->receipt, std::nullopt);
  if (!proved ||
      proved->statement != receipt::statement_of({proved->epoch, proved->origin, nonce}, *command, **outcome))
    co_return failure(std::format("the member has sent a false receipt: {}",
                                  proved ? "it is about another request or reply" : proved.error().text));
  *receipt = std::move(given->receipt);
  co_return client_answer{{answer->reply.id, **outcome}, kept.chunk};
}

} // namespace quorumd::client
