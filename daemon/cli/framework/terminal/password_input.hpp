#pragma once

#include "daemon/cli/framework/terminal/command_error.hpp"

#include <string>
#include <string_view>

namespace quorumd::cli {

/// A user's name, and the password if it was given with it.
struct named_user {
  std::string name;
  std::string password;
  bool has_password = false;
};
/// `NAME` or `NAME:PASSWORD`, as etcdctl has it.
[[nodiscard]] named_user parse_user(std::string_view text);

/// Reads a password from the terminal without showing it, or else a line of standard input.
[[nodiscard]] result<std::string> read_password(std::string_view of);
/// The same, but a terminal asks twice.
[[nodiscard]] result<std::string> read_new_password(std::string_view of);

} // namespace quorumd::cli
