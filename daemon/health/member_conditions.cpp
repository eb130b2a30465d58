#include "daemon/health/member_conditions.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/health/rows.hpp"

#include <cctype>
#include <format>

namespace quorumd::health {
namespace {

using phrases::escaped_text;
using phrases::shell_word;

condition split_cluster(const client::status_row& r) {
  return {.code = name_of(code::split),
          .how = severity::stops,
          .title = "Two clusters",
          .text = std::format("Clients may get different answers, because {}.", r.split),
          .advice = "Stop the clients, and save a snapshot of each side before you change the members.",
          .commands = {"quorumd snapshot save --stale FILE"}};
}

void add_damage(std::vector<condition>& all, const client::status_row& r) {
  const std::string name = escaped_text(r.name);
  if (r.lacks_entries)
    all.push_back({.code = name_of(code::log_end_lost),
                   .how = severity::threatens,
                   .member = r.name,
                   .title = std::format("{} has lost the end of its log", name),
                   .text = "It may lack writes that it has acknowledged, and gets them again from the leader.",
                   .advice = "Let it catch up before you stop another member, and check its disk."});
  if (r.diverged && !r.witness)
    all.push_back({.code = name_of(code::diverged),
                   .how = severity::threatens,
                   .member = r.name,
                   .title = std::format("Only {} may have writes that the cluster has lost", name),
                   .text = "The leader lacks writes that it knows as committed. It keeps its files and serves nothing.",
                   .advice = "Keep its data directory. Run 'quorumd recover' there to go back to its history, or "
                             "replace it to give those writes up (docs/operating/troubleshooting.md).",
                   .commands = {"quorumd help recover"}});
  else if (const std::string why = corruption_of(r); !why.empty())
    all.push_back({.code = name_of(code::corrupt),
                   .how = severity::threatens,
                   .member = r.name,
                   .title = std::format("{} is corrupt", name),
                   .text = r.corrupt.empty() ? std::format("It serves only the other groups: {}.", why)
                                             : std::format("{}. It serves nothing.", why),
                   .advice = "Stop it. Keep its data directory to find the cause, and replace it with an empty one.",
                   .commands = {std::format("quorumd member replace {}", shell_word(r.name))}});
}

condition expired_certificate(const client::status_row& r) {
  return {.code = name_of(code::certificate_expired),
          .how = severity::threatens,
          .member = r.name,
          .title = std::format("The certificate of {} expires within a day, or has expired", escaped_text(r.name)),
          .text = "Then neither clients nor members can connect to it.",
          .advice = "Renew it with 'quorumd cert renew'. If the member's log names a CA, renew that CA.",
          .commands = {std::format("quorumd cert renew {} --dir CA_FOLDER", shell_word(r.name))}};
}

void add_space(std::vector<condition>& all, const client::status_row& r) {
  const auto why = no_space(r);
  if (!why) return;
  const bool leads = r.role == raft::role::leader;
  if (!r.memory_alarm.empty())
    return all.push_back({.code = name_of(code::memory_full),
                          .how = leads ? severity::stops : severity::threatens,
                          .title = "The memory is full",
                          .text = (leads ? "Puts are refused: " : "The leader does not refuse puts, although ") +
                                  escaped_text(r.memory_alarm) + ".",
                          .advice = "A higher quota does not help."});
  const bool quota = has_reached_quota(r);
  // The leader's row may lack a keyspace's figures, but its store is as full.
  const bool stops = leads || (quota && r.of_keyspace);
  all.push_back({.code = name_of(quota ? code::quota_reached : code::disk_full),
                 .how = stops ? severity::stops : severity::threatens,
                 .member = r.name,
                 .title = std::format("{} has no space", escaped_text(r.name)),
                 .text = static_cast<char>(std::toupper(why->front())) + why->substr(1) + ".",
                 .advice = quota ? "'quorumd du' shows what takes the space."
                                 : "Free space on its volume, but never in the data directory.",
                 .commands = {quota ? quota_command(r) : "df -h /var/lib/quorumd"}});
}

void add_unready_group(std::vector<condition>& all, const client::status_row& r) {
  if (!corruption_of(r).empty()) return;
  for (std::size_t i = 0; i != r.further.size(); ++i) {
    if (r.further[i].ready) continue;
    const std::string group = std::format("group {}", i + 2);
    return all.push_back({.code = name_of(code::group_lagging),
                          .how = severity::threatens,
                          .member = r.name,
                          .title = std::format("{} lags in a group", escaped_text(r.name)),
                          .text = r.further[i].leader ? std::format("It is catching up with {}.", group)
                                                      : std::format("For it, {} has no leader.", group),
                          .advice = "Wait until it has caught up before you stop another member.",
                          .commands = {"quorumd status --output json"}});
  }
}

} // namespace

std::vector<condition> conditions_of_member(const client::status_row& r) {
  std::vector<condition> all;
  if (!r.split.empty()) all.push_back(split_cluster(r));
  if (!r.error.empty()) return all;
  add_damage(all, r);
  if (r.certificate_days == 0) all.push_back(expired_certificate(r));
  add_space(all, r);
  add_unready_group(all, r);
  all.insert(all.end(), r.reported.begin(), r.reported.end());
  return all;
}

condition failing_disk(const std::string& member, std::string text) {
  return {.code = name_of(code::disk_failing),
          .how = severity::threatens,
          .member = member,
          .title = std::format("The disk of {} fails", escaped_text(member)),
          .text = std::move(text),
          .advice = "Repair the volume or replace the member before you stop another one.",
          .commands = {"journalctl -k -n 50"}};
}

std::optional<condition> unreadiness_of(const client::status_row& own) {
  for (const condition& c : conditions_of_member(own))
    if (kind_of(c).fails_readiness) return c;
  return std::nullopt;
}

} // namespace quorumd::health
