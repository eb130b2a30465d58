#include "daemon/cli/cluster/voters_after.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/health/raft_conditions.hpp"
#include "daemon/health/rows.hpp"

#include <algorithm>
#include <cstdint>
#include <format>

namespace quorumd::cli {
namespace {

using client::member_action;

constexpr std::uint64_t learner_lag_max = 1000; // entries, as in node::member_admin

/// The member's name. A member that was added by its address has none yet.
const std::string& called(const client::member_row& row) {
  return row.name.empty() ? row.address : row.name;
}

const client::member_spec* change_of(const client::member_change& c, const client::member_row& row) {
  const auto found = std::find_if(c.members.begin(), c.members.end(), [&](const client::member_spec& m) {
    return m.name == row.name || m.name == row.address;
  });
  return found == c.members.end() ? nullptr : &*found;
}

/// Whether the member has a vote after changes under way. A learner that will be promoted counts.
bool votes(const client::member_row& row) {
  return row.role == client::member_role::learner ? row.promotes : row.role != client::member_role::outgoing;
}

} // namespace

voters_after::voters_after(const client::members_reply& now, const client::member_change& c,
                           std::span<const client::status_row> rows) {
  for (const client::member_row& row : now.rows) {
    const client::member_spec* const changed = change_of(c, row);
    const bool leaves = changed != nullptr && takes_votes(c.action);
    const bool comes = changed != nullptr && c.action == member_action::promote;
    if (leaves || !(votes(row) || comes)) continue;
    const bool renamed = changed != nullptr && c.action == member_action::replace && !changed->new_name.empty();
    names_.push_back(renamed ? changed->new_name : called(row));
    const auto status = std::ranges::find(rows, row.id, &client::status_row::id);
    if (changed == nullptr && status != rows.end() && !health::is_sound(*status, rows)) unsound_.push_back(called(row));
  }
  if (c.action == member_action::add && c.promote)
    for (const client::member_spec& m : c.members) names_.push_back(m.name);
}

std::string voters_after::text() const {
  const std::size_t n = failures_survived();
  std::string out = std::format("{}{} left", counted(names_.size(), "voter"), names_.size() == 1 ? " is" : " are");
  if (!names_.empty()) out += " (" + listed(names_) + ")";
  if (!unsound_.empty())
    out += std::format(", but {} cannot help to commit now (see 'quorumd status')", listed(unsound_));
  if (!unsound_.empty() && !has_majority()) return std::format("{}: the cluster would have no majority", out);
  return std::format("{}: the cluster survives {}", out, n == 0 ? std::string("no failure") : counted(n, "failure"));
}

std::string voters_after::json() const {
  json_writer w;
  w.begin_object().texts("voters", names_).number("failures_survived", failures_survived());
  if (!unsound_.empty()) w.texts("unsound", unsound_);
  w.end_object();
  return w.line();
}

result<void> check_promotion(const client::member_change& c, std::span<const client::status_row> rows) {
  constexpr std::string_view advice = "wait until it has caught up, or use --force";
  for (const client::member_spec& m : c.members) {
    const auto refuse = [&m](std::string_view what) {
      return error(config::exit_code::unavailable, std::format("{} {}", m.name, what));
    };
    const auto row = std::ranges::find(rows, m.name, &client::status_row::name);
    if (row == rows.end()) return refuse("is no member: 'quorumd member list' shows who is");
    if (!row->learner) return refuse("is a voter already");
    if (c.force) continue;
    if (!row->error.empty()) return refuse("does not answer: start it first, or use --force");
    if (!health::serves_all_groups(*row, rows)) return refuse(std::format("lags in a further group: {}", advice));
    if (!row->applied || row->lag > learner_lag_max)
      return refuse(std::format("is {} entries behind: {}", row->lag, advice));
  }
  return {};
}

bool takes_votes(member_action a) {
  return a == member_action::remove || a == member_action::demote;
}

} // namespace quorumd::cli
