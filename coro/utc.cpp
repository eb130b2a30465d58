#include "coro/utc.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::coro {
namespace {

std::string text_of_time(std::chrono::sys_time<std::chrono::milliseconds> at, time_form form) {
  const auto second = std::chrono::floor<std::chrono::seconds>(at);
  switch (form) {
  case time_form::iso:
    return std::format("{:%FT%TZ}", second);
  case time_form::iso_ms:
    return std::format("{:%FT%TZ}", at);
  case time_form::readable:
    return std::format("{:%F %T} UTC", second);
  case time_form::readable_ms:
    return std::format("{:%F %T} UTC", at);
  case time_form::compact:
    return std::format("{:%Y%m%dT%H%M%SZ}", second);
  case time_form::file_name_ms:
    return std::format("{:%FT%H%M%SZ}", at);
  }
  std::unreachable();
}

} // namespace

std::string utc_text(std::uint64_t unix_ms, time_form form) {
  return text_of_time(std::chrono::sys_days() + std::chrono::milliseconds(std::min(unix_ms, unix_ms_max)), form);
}

std::string utc_text(std::chrono::system_clock::time_point at, time_form form) {
  return text_of_time(std::chrono::floor<std::chrono::milliseconds>(at), form);
}

} // namespace quorumd::coro
