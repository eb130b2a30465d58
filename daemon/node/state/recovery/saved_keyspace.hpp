#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/kv/store.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::node {

struct keyspace_choice {
  std::string name;
  std::uint64_t raise = 0; ///< add this to the revision
  bool compact = false;    ///< drop the history
};

struct saved_keyspace {
  std::unique_ptr<kv::store> store; ///< without its sessions; null if the backup has no such keyspace
  std::vector<std::string> names;   ///< all whole keyspaces in the backup, sorted
};

/// Takes one keyspace out of a backup. The only keyspace of a file in etcd's format is called `default`. Blocking.
[[nodiscard]] storage::result<saved_keyspace> read_keyspace(storage::file_system& files, const std::string& path,
                                                            const keyspace_choice& choice);

} // namespace quorumd::node
