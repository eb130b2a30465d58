#include "daemon/health/assessment.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/health/cluster_notes.hpp"
#include "daemon/health/hotstuff_conditions.hpp"
#include "daemon/health/raft_conditions.hpp"
#include "daemon/health/route_notes.hpp"

#include <algorithm>
#include <format>

namespace quorumd::health {
namespace {

condition loading_member(const client::status_row& r) {
  return {.code = name_of(code::loading_snapshot),
          .how = r.learner ? severity::note : severity::threatens,
          .member = r.name,
          .title = std::format("{} loads a snapshot", phrases::escaped_text(r.name)),
          .text = "Its reads wait until it has loaded all keys.",
          .advice = "Let it finish before you stop another member."};
}

/// Several members may report the same condition. The first of the most severe ones stays.
void add_once(std::vector<condition>& all, std::span<const condition> more) {
  for (const condition& c : more) {
    const auto known = std::ranges::find_if(all, [&c](const condition& other) { return other.is_same(c); });
    if (known == all.end())
      all.push_back(c);
    else if (c.how < known->how)
      *known = c;
  }
}

} // namespace

std::vector<condition> assess(status_rows rows, std::string_view asked) {
  std::vector<condition> all;
  for (const client::status_row& r : rows) // before the conditions that it causes
    if (r.loading) all.push_back(loading_member(r));
  const client::hotstuff_report* const hotstuff = hotstuff_in(rows);
  add_once(all, hotstuff != nullptr ? hotstuff_conditions(*hotstuff, rows) : raft_conditions(rows, asked));
  add_once(all, cluster_notes(rows));
  add_once(all, route_notes(rows));
  for (const client::status_row& r : rows)
    if (r.name == asked) add_once(all, r.reported);
  for (const client::status_row& r : rows) add_once(all, r.reported);
  std::ranges::stable_sort(all, {}, &condition::how);
  return all;
}

std::vector<condition> conditions_in(status_rows rows, std::string_view asked) {
  for (const client::status_row& r : rows)
    if (r.assessed) return *r.assessed;
  return assess(rows, asked);
}

void conceal(std::vector<condition>& all, audience caller) {
  const auto is_hidden = [caller](const condition& c) { return kind_of(c).shown_to > caller; };
  if (caller == audience::everybody)
    std::erase_if(all, [&](const condition& c) { return is_hidden(c) && c.how == severity::note; });
  for (condition& c : all) {
    if (!is_hidden(c)) continue;
    c.subject.clear();
    c.text = (c.how == severity::note ? c.title + ". " : "") +
             "The admin socket and the role quorumd:monitor show the details.";
  }
}

bool is_healthy(std::span<const condition> all) {
  return std::ranges::all_of(all, [](const condition& c) { return c.how == severity::note; });
}

std::string verdict_of(status_rows rows, std::string_view asked) {
  std::vector<condition> all = conditions_in(rows, asked);
  std::erase_if(all, [](const condition& c) { return c.how == severity::note; });
  const client::hotstuff_report* const hotstuff = hotstuff_in(rows);
  const std::string survives = hotstuff != nullptr ? survival_of(*hotstuff) : survival_of(rows);
  if (all.empty()) return std::format("healthy: the cluster {}", survives);
  const condition& worst = all.front();
  if (worst.how == severity::stops)
    return std::format("unavailable: {}. {}{}", worst.title, worst.text,
                       worst.advice.empty() ? "" : " " + worst.advice);
  const std::string others =
      all.size() == 1 ? "" : std::format(", and {}", phrases::counted(all.size() - 1, "further problem"));
  // For these, only the text names the cause and the remedy.
  const bool text_has_remedy = worst.advice.empty() || is(worst, code::change_waits) ||
                               is(worst, code::member_refused) || is(worst, code::memory_full);
  return std::format("degraded: {}{}. {} The cluster now {}", worst.title, others,
                     text_has_remedy ? worst.text : worst.advice, survives);
}

std::string line_of(const condition& c) {
  // The text of a note that is about no single member needs no title.
  std::string line = c.how == severity::note && c.member.empty() ? c.text : c.title + ". " + c.text;
  if (!c.advice.empty()) line += " " + c.advice;
  if (line.ends_with('.')) line.pop_back();
  return line;
}

} // namespace quorumd::health
