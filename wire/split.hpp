#pragma once

#include "wire/handshake.hpp"

#include <optional>
#include <string>

/// Members with empty data directories can begin a second cluster with the first one's name and id. Only the recorded
/// data directories tell the two apart.
namespace quorumd::wire {

/// Whether the same configuration may have begun both clusters. A cluster that was taken over from etcd has a name from
/// etcd's id, because etcd does not store its token. So its founding name counts instead. Without one, it matches every
/// other name.
[[nodiscard]] bool may_share_configuration(const local_identity& self, const hello& other);

/// Describes the split if the two nodes have different histories. A log never forgets a data directory. So within one
/// history, one of two nodes knows every directory that the other has on record, however far that other node lags.
[[nodiscard]] std::optional<std::string> find_split(const local_identity& self, const hello& other);

/// Whether this node has no history yet, and the other node has another data directory on record for it.
[[nodiscard]] bool knows_earlier_start(const local_identity& self, const hello& other);

} // namespace quorumd::wire
