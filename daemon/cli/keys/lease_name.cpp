#include "daemon/cli/keys/lease_name.hpp"

#include "consensus/types/number.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <cstdint>
#include <format>

namespace quorumd::cli {

result<lease_id> lease_named(const std::string& text) {
  if (const std::uint64_t id = parse_number(text, 16).value_or(0); id != 0) return lease_id(id);
  return usage(std::format("{} is not a lease's id. 'quorumd lease list' prints the ids", shown(text)));
}

} // namespace quorumd::cli
