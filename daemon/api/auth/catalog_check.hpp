#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "daemon/node/keyspace/keyspace_directory.hpp"

#include <chrono>
#include <string>

namespace quorumd::api {

/// It is short, so that the client has time left for another member.
inline constexpr std::chrono::milliseconds catalog_check_timeout{900};

/// Waits on that loop until the directory shows every acknowledged change of the keyspace: whether it exists, whom it
/// lists, and whether its authentication is on. False: no majority has confirmed that in time.
[[nodiscard]] coro::task<bool> catch_up_with_keyspace(coro::loop* l, node::keyspace_host* by_default,
                                                      const node::keyspace_directory* directory, std::string name,
                                                      coro::time_point deadline);

/// Likewise for every acknowledged claim of a certificate.
[[nodiscard]] coro::task<bool> catch_up_with_claims(coro::loop* l, node::keyspace_host* by_default,
                                                    coro::time_point deadline);

} // namespace quorumd::api
