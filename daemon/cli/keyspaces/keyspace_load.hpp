#pragma once

#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/views/keyspace_calls.hpp"
#include "daemon/kv/store.hpp"

#include <memory>
#include <string>

namespace quorumd::cli {

/// Reads the store that --from and its options name.
[[nodiscard]] result<std::unique_ptr<kv::store>> store_to_load(const invocation& in);

/// Creates a keyspace with the content of the store, and waits until it is ready. After a failure, it tries to remove
/// the incomplete keyspace, and prints a note if the keyspace may remain. The store must live until then.
[[nodiscard]] coro::task<keyspace_result> load_keyspace(command_context* s, std::string name,
                                                        client::keyspace_settings settings, kv::store* from);

} // namespace quorumd::cli
