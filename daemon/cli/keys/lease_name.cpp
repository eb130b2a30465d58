#include "daemon/cli/keys/lease_name.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"

#include <charconv>
#include <cstdint>

namespace quorumd::cli {

result<lease_id> lease_named(const std::string& text) {
  std::uint64_t id = 0;
  const auto [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  if (wrong == std::errc() && end == text.data() + text.size() && id != 0) return lease_id(id);
  return usage(shown(text) + " is not a lease's id. 'quorumd lease list' prints the ids");
}

} // namespace quorumd::cli
