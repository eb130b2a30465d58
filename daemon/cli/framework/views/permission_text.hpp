#pragma once

#include "daemon/kv/auth_command.hpp"

#include <string>

namespace quorumd::cli {

[[nodiscard]] const char* name_of(kv::permission_type t);
/// `every key that begins with app/`, and the like.
[[nodiscard]] std::string range_text(const kv::permission& p);

} // namespace quorumd::cli
