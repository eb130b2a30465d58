#include "config/link_prefixes.hpp"

#include "config/values.hpp"
#include "consensus/types/copy_prefix.hpp"

namespace quorumd::config {

std::string objection_to_prefixes(std::span<const std::string> all) {
  constexpr std::size_t prefixes_max = 16; // each takes a connection to both clusters
  if (all.size() > prefixes_max) return "expected at most 16 prefixes, got " + std::to_string(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!can_be_copied(all[i]))
      return "expected a prefix of 1 to 128 bytes that does not overlap quorumd-link/, got " + in_quotes(all[i]);
    if (all[i].find_first_of(" \t\n,") != std::string::npos)
      return "expected a prefix without spaces and commas, got " + in_quotes(all[i]);
    for (const std::string& earlier : all.first(i))
      if (overlap(earlier, all[i]))
        return "expected prefixes that do not overlap, because each key has one source, got " + in_quotes(earlier) +
               " and " + in_quotes(all[i]);
  }
  return {};
}

} // namespace quorumd::config
