#pragma once

#include "daemon/archive/history_folder.hpp"

namespace quorumd::archive {

struct checked_objects {
  std::uint64_t sound = 0;
  std::uint64_t unopened = 0;    ///< encrypted to other keys, or of a later version
  std::vector<failure> damage{}; ///< each names its object
  std::string first_unopened{};  ///< its name and the reason
};

/// Reads a snapshot or a piece to its end, compares its checksums, and counts it. An object that has expired since the
/// listing counts nowhere. Fails only if the store does.
[[nodiscard]] coro::task<result<>> check_object(history_folder from, object_name o, const age_keys* identities,
                                                checked_objects* into);

} // namespace quorumd::archive
