#pragma once

#include "daemon/replication/mirror/mirror.hpp"

#include <optional>
#include <string>

namespace quorumd::cli {

/// The question to ask if --overwrite would empty the target, as after swapped addresses or a mistyped prefix. Blocks,
/// and throws mirror::failure.
[[nodiscard]] std::optional<std::string> overwrite_question(const mirror::plan& p);

} // namespace quorumd::cli
