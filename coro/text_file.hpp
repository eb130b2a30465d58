#pragma once

#include <boost/system/result.hpp>

#include <cstddef>
#include <string>

/// Reads small files that the user names. A pipe has its text only once, but a command may need it several times, so
/// the process remembers it. More than `bytes_max` bytes are `file_too_large`. Blocking; from any thread.
namespace quorumd::coro {

[[nodiscard]] boost::system::result<std::string> read_text_file(const std::string& path, std::size_t bytes_max);
[[nodiscard]] boost::system::result<std::string> read_standard_input(std::size_t bytes_max);

} // namespace quorumd::coro
