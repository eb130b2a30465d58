#pragma once

#include "daemon/cli/framework/command_context.hpp"

namespace quorumd::cli {

/// Reads a page of a key's versions up to `last`, or with 0 from the newest on. The answer is a kv::range_reply with
/// `history`. An earlier server gives one version at a time, without times, and none from before the key's last
/// deletion. Its page has revision 0.
[[nodiscard]] coro::task<client::call_result> read_versions(command_context* s, std::string key, revision last,
                                                            std::uint64_t limit, bool stale);

} // namespace quorumd::cli
