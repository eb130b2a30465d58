#include "daemon/cli/framework/views/group_status.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/health/group_progress.hpp"
#include "daemon/protocol/verification.hpp"

#include <cstddef>
#include <cstdint>
#include <format>
#include <map>

namespace quorumd::cli {

std::string group_leaders(std::span<const client::status_row> rows) {
  const std::size_t groups = client::groups_in(rows);
  if (groups == 1) return {};
  std::map<std::string, std::vector<std::string>> led;
  for (std::size_t n = 1; n <= groups; ++n) {
    const client::status_row* const leader = health::group_progress(rows, n).leader();
    led[leader != nullptr ? escaped_text(leader->name) : "no member"].push_back(std::to_string(n));
  }
  std::string line;
  for (const auto& [name, numbers] : led)
    line += std::format("{}{} leads {}", line.empty() ? "" : "; ", name, listed(numbers));
  return std::format("{} groups: {}", groups, line);
}

void append_groups(json_writer& w, const client::status_row& r) {
  if (r.further.empty()) return;
  w.key("further_groups").begin_array();
  std::uint64_t number = 1;
  for (const client::group_report& g : r.further) {
    w.begin_object().number("group", ++number).text_or_null("leader", g.leader ? hex64(g.leader.value()) : "");
    w.number("term", g.term.value()).number("commit", g.commit.value()).number("applied", g.applied.value());
    w.boolean("ready", g.ready);
    if (!g.corrupt.empty()) w.text("corrupt", g.corrupt);
    w.end_object();
  }
  w.end_array();
}

void append_patience(json_writer& w, const client::timing_report& t) {
  w.number("patience_ms", static_cast<double>(t.patience.count()) / 1000, 0)
      .text("patience_reason", client::name_of(t.reason));
}

} // namespace quorumd::cli
