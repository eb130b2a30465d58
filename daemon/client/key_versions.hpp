#pragma once

#include "daemon/client/context.hpp"

namespace quorumd::client {

/// Reads a page of a key's versions up to `last`, or with 0 from the newest on. The answer is a kv::range_reply with
/// `history`.
[[nodiscard]] coro::task<call_result> read_versions(context* s, std::string key, revision last, std::uint64_t limit,
                                                    bool stale);

} // namespace quorumd::client
