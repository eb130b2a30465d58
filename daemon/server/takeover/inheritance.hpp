#pragma once

#include "config/etcd_flags.hpp"
#include "consensus/storage/file.hpp"
#include "daemon/server/takeover/etcd_member_folder.hpp"

#include <string>

namespace quorumd::daemon {

/// Checks that a new node may begin with the database in `member`: it has all that the cluster acknowledged. Then puts
/// etcd's members and a token for etcd's cluster into the flags, because etcd ignores those flags once it has a log.
[[nodiscard]] storage::result<void> inherit_from_member(storage::file_system& files, const etcd_member_folder& member,
                                                        config::etcd_flags& flags);

/// Checks that the snapshot has all writes of `member`, and puts etcd's members into the flags. The token stays, so
/// that a member without etcd's files gets the same one.
[[nodiscard]] storage::result<void> inherit_from_snapshot(storage::file_system& files, const etcd_member_folder& member,
                                                          const std::string& snapshot, config::etcd_flags& flags);

} // namespace quorumd::daemon
