#include "daemon/cli/framework/group_status.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/protocol/verification.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

namespace quorumd::cli {
namespace {

/// The member that says that it leads the group, in the highest term; null if none does.
const client::status_row* leader_of_group(std::span<const client::status_row> rows, std::size_t number) {
  const client::status_row* leader = nullptr;
  term highest;
  for (const client::status_row& r : rows) {
    if (!r.error.empty() || number > r.further.size() + 1) continue;
    const bool leads = number == 1 ? r.role == raft::role::leader : r.further[number - 2].leader == r.id;
    const term its = number == 1 ? r.term : r.further[number - 2].term;
    if (!leads || its < highest) continue;
    leader = &r;
    highest = its;
  }
  return leader;
}

/// Whether a further group can commit only after a voter has caught up.
bool waits_for_laggard(std::span<const client::status_row> rows, std::size_t number, const client::status_row& leader) {
  std::size_t voters = 0;
  std::size_t answer = 0;
  std::size_t current = 0;
  for (const client::status_row& r : rows) {
    if (r.learner) continue;
    ++voters;
    if (!r.error.empty() || number > r.further.size() + 1) continue;
    ++answer;
    const client::group_report& g = r.further[number - 2];
    if (g.ready || g.commit >= leader.further[number - 2].commit) ++current;
  }
  return answer > voters / 2 && current <= voters / 2;
}

} // namespace

std::string group_leaders(std::span<const client::status_row> rows) {
  const std::size_t groups = client::groups_in(rows);
  if (groups == 1) return {};
  std::map<std::string, std::vector<std::string>> led;
  for (std::size_t n = 1; n <= groups; ++n) {
    const client::status_row* const leader = leader_of_group(rows, n);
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
    if (const client::status_row* const leader = leader_of_group(rows, n); leader == nullptr)
      leaderless.push_back(std::to_string(n));
    else if (waits_for_laggard(rows, n, *leader))
      all.push_back({.how = trouble::severity::stops,
                     .title = "Group " + std::to_string(n) + " needs a voter that lags",
                     .text = "Writes wait in the keyspaces there.",
                     .advice = "Start the members that are down, or wait until it has caught up.",
                     .commands = {"quorumd status --output json"}});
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
