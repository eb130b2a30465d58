#pragma once

#include "daemon/client/client.hpp"

#include <string>

namespace quorumd::client {

/// Runs a put, a deletion or a transaction, and asks for a receipt. The answer has a kv::reply. The receipt is checked
/// against that reply, the command and the nonce, but not against a trusted charter. After `unknown`, the command may
/// have taken effect without one. Without a nonce, the call draws one. The pointers must live until the answer.
[[nodiscard]] coro::task<call_result> call_with_receipt(client* c, coro::entropy* entropy, const kv::command* command,
                                                        std::string nonce, coro::time_point deadline,
                                                        std::string* receipt);

} // namespace quorumd::client
