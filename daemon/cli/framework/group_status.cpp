#include "daemon/cli/framework/group_status.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/group_progress.hpp"
#include "daemon/protocol/verification.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

namespace quorumd::cli {

std::string group_leaders(std::span<const client::status_row> rows) {
  const std::size_t groups = client::groups_in(rows);
  if (groups == 1) return {};
  std::map<std::string, std::vector<std::string>> led;
  for (std::size_t n = 1; n <= groups; ++n) {
    const client::status_row* const leader = group_progress(rows, n).leader();
    led[leader != nullptr ? escaped_text(leader->name) : "no member"].push_back(std::to_string(n));
  }
  std::string line;
  for (const auto& [name, numbers] : led) line += (line.empty() ? "" : "; ") + name + " leads " + listed(numbers);
  return std::to_string(groups) + " groups: " + line;
}

bool serves_all_groups(const client::status_row& r, std::span<const client::status_row> rows) {
  return r.further.size() + 1 == client::groups_in(rows) &&
         std::ranges::all_of(r.further, [](const client::group_report& g) { return g.ready && g.corrupt.empty(); });
}

std::string corruption_of(const client::status_row& r) {
  if (!r.corrupt.empty()) return r.corrupt;
  for (std::size_t i = 0; i != r.further.size(); ++i)
    if (!r.further[i].corrupt.empty()) return "in group " + std::to_string(i + 2) + ", " + r.further[i].corrupt;
  return {};
}

std::vector<trouble> group_troubles(std::span<const client::status_row> rows) {
  std::vector<trouble> all;
  std::vector<std::string> leaderless;
  for (std::size_t n = 2; n <= client::groups_in(rows); ++n)
    if (group_progress(rows, n).leader() == nullptr) leaderless.push_back(std::to_string(n));
  if (!leaderless.empty())
    all.push_back(
        {.how = trouble::severity::stops,
         .title = (leaderless.size() == 1 ? "No leader in group " : "No leader in groups ") + listed(leaderless),
         .text = "Writes and linearizable reads wait in the keyspaces there.",
         .advice = "An election takes less than a second. If this lasts, start the members that are down.",
         .commands = {"journalctl -u quorumd -n 50"}});
  for (const client::status_row& r : rows) {
    if (const std::string why = corruption_of(r); r.corrupt.empty() && !why.empty())
      all.push_back({.how = trouble::severity::threatens,
                     .member = r.name,
                     .title = escaped_text(r.name) + " is corrupt",
                     .text = "It serves only the other groups: " + why + ".",
                     .advice = "Stop it. Keep its data directory to find the cause, and replace it with an empty one.",
                     .commands = {"quorumd member replace " + shell_word(r.name)}});
    else if (leaderless.empty() && r.error.empty() && r.corrupt.empty() && !serves_all_groups(r, rows))
      all.push_back({.how = trouble::severity::threatens,
                     .member = r.name,
                     .title = escaped_text(r.name) + " lags in a group",
                     .text = "It does not serve that group's keyspaces yet.",
                     .advice = "Wait until it has caught up before you stop another member.",
                     .commands = {"quorumd status --output json"}});
  }
  return all;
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

} // namespace quorumd::cli
