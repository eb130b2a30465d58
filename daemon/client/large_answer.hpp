#pragma once

#include "daemon/client/client.hpp"

/// A client's steps for a command whose answer is too large for one reply (kv/split_answer.hpp). Between the two, the
/// caller sends kv::without_reads() of the command.
namespace quorumd::client {

/// If the command has failed for the size of its reads, makes the member keep the history for them. False: the failure
/// stands.
[[nodiscard]] coro::task<bool> prepare_large_answer(client* c, const kv::command* refused, const call_result* failure,
                                                    coro::time_point deadline);

/// Reads what the outcome lacks, with `timeout` for each page. If that fails after a change, the error is the store's
/// answer_not_kept.
[[nodiscard]] coro::task<call_result> read_large_answer(coro::loop* l, client* c, const kv::command* whole,
                                                        client_answer outcome, coro::duration timeout);

} // namespace quorumd::client
