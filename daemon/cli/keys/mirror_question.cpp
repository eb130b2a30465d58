#include "daemon/cli/keys/mirror_question.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/replication/mirror/key_span.hpp"

#include <format>

namespace quorumd::cli {
namespace {

std::uint64_t keys_of_side(const mirror::side& s) {
  try {
    return static_cast<std::uint64_t>(mirror::key_span(s).count(0));
  } catch (const mirror::start_over&) {
    throw mirror::failure("the keys could not be counted, so nothing was changed. Try again");
  }
}

} // namespace

std::optional<std::string> overwrite_question(const mirror::plan& p) {
  if (keys_of_side(p.from) != 0) return std::nullopt;
  const std::uint64_t in_target = keys_of_side(p.to);
  if (in_target == 0) return std::nullopt;
  return std::format("The source is empty. Delete the target's {}{}?", counted(in_target, "key"),
                     p.to.prefix.empty() ? "" : std::format(" under {}", shown(p.to.prefix)));
}

} // namespace quorumd::cli
