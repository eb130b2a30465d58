#include "daemon/cli/framework/terminal/confirmation.hpp"

#include "daemon/cli/framework/terminal/terminal.hpp"

namespace quorumd::cli {

option_spec yes_option() {
  return {"yes", "", option_kind::flag, "do not ask"};
}

bool should_ask(const invocation& in) {
  return !in.has("yes") && can_ask();
}

bool declines(std::string_view question) {
  if (says_yes(question)) return false;
  remark("nothing was changed");
  return true;
}

bool is_unspecific_range(std::string_view key, std::string_view range_end) {
  const bool is_lowest = key.size() == 1 && key.front() == '\0';
  return !range_end.empty() && (is_lowest || key.find_first_not_of('/') == std::string_view::npos);
}

} // namespace quorumd::cli
