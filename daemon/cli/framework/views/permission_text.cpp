#include "daemon/cli/framework/views/permission_text.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <format>

namespace quorumd::cli {

const char* name_of(kv::permission_type t) {
  return t == kv::permission_type::read ? "read" : t == kv::permission_type::write ? "write" : "readwrite";
}

std::string range_text(const kv::permission& p) {
  std::string key = escaped_text(p.key);
  if (p.range_end.empty()) return key;
  if (p.range_end == kv::no_end) return p.key == kv::no_end ? "every key" : std::format("every key from {} on", key);
  if (p.range_end == kv::prefix_end(p.key)) return std::format("every key that begins with {}", key);
  return std::format("every key from {} up to, and without, {}", key, escaped_text(p.range_end));
}

} // namespace quorumd::cli
