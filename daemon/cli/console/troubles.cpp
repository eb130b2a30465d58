#include "daemon/cli/console/troubles.hpp"

#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/status_notes.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::cli {
namespace {

struct quorum {
  std::size_t voters = 0;
  std::size_t answer = 0;
  [[nodiscard]] std::size_t needed() const { return voters / 2 + 1; }
  [[nodiscard]] bool lost() const { return answer < needed(); }
  [[nodiscard]] std::string text() const {
    return std::to_string(answer) + " of " + std::to_string(voters) +
           (voters == 1 ? " voter answers" : " voters answer");
  }
};

std::string plain_name(const client::status_row& r) {
  std::string out;
  append_escaped(out, r.name);
  return out;
}

quorum quorum_of(std::span<const client::status_row> rows) {
  quorum q;
  for (const client::status_row& r : rows) {
    if (r.learner) continue;
    ++q.voters;
    if (r.error.empty()) ++q.answer;
  }
  return q;
}

trouble no_leader(const quorum& q) {
  trouble t{.how = trouble::severity::stops, .member = {}, .title = "No leader", .text = {}, .commands = {}};
  t.text =
      "Writes and linearizable reads wait. " + q.text() + ", and a leader needs " + std::to_string(q.needed()) + ". ";
  if (q.lost()) {
    t.text += "Start the members that are down. If a majority is lost for good, stop the others and continue with one "
              "of them.";
    t.commands = {"systemctl start quorumd", "quorumd recover --data-dir /var/lib/quorumd --force-new-cluster"};
  } else {
    t.text += "An election takes less than a second. If this lasts, the members do not reach each other: look at their "
              "logs.";
    t.commands = {"journalctl -u quorumd -n 50"};
  }
  return t;
}

trouble silent_member(const client::status_row& r, const quorum& q) {
  trouble t{.how = trouble::severity::threatens, .member = r.name, .title = {}, .text = {}, .commands = {}};
  t.title = plain_name(r) + " does not answer";
  t.text = r.error + ". ";
  if (!r.learner && !q.lost())
    t.text += q.answer == q.needed() ? "The cluster serves, and survives no further failure. " : "The cluster serves. ";
  t.text += "Start the member. If its machine or data is lost, replace it.";
  t.commands = {"systemctl start quorumd", "quorumd member replace " + shell_word(r.name + "=HOST:PORT")};
  return t;
}

void add_member(std::vector<trouble>& all, const client::status_row& r, const quorum& q) {
  if (!r.error.empty()) return all.push_back(silent_member(r, q));
  if (!r.corrupt.empty())
    all.push_back({.how = trouble::severity::threatens,
                   .member = r.name,
                   .title = plain_name(r) + " is corrupt",
                   .text = r.corrupt + ". It serves nothing. Keep its data directory to find the cause, and replace it "
                                       "with an empty one.",
                   .commands = {"quorumd member replace " + shell_word(r.name)}});
  const auto why = no_space(r);
  if (!why) return;
  const bool quota = has_reached_quota(r);
  const bool leads = r.role == raft::role::leader;
  all.push_back({.how = leads ? trouble::severity::stops : trouble::severity::threatens,
                 .member = r.name,
                 .title = plain_name(r) + " has no space",
                 .text = *why + ".",
                 .commands = {quota ? "quorumd settings storage.quota_bytes=SIZE" : "df -h /var/lib/quorumd"}});
}

} // namespace

std::string_view name_of(trouble::severity s) {
  switch (s) {
  case trouble::severity::stops:
    return "stops";
  case trouble::severity::threatens:
    return "threatens";
  case trouble::severity::note:
    return "note";
  }
  return "note";
}

std::vector<trouble> troubles_of(std::span<const client::status_row> rows) {
  std::vector<trouble> all;
  const quorum q = quorum_of(rows);
  const auto leads = [](const client::status_row& r) { return r.error.empty() && r.role == raft::role::leader; };
  if (std::none_of(rows.begin(), rows.end(), leads)) all.push_back(no_leader(q));
  for (const client::status_row& r : rows) add_member(all, r, q);
  for (const auto& [title, text] :
       {std::pair<const char*, std::string>{"The quota is nearly used", nearly_full(rows)},
        std::pair<const char*, std::string>{"Members run different versions", mixed_versions(rows)}})
    if (!text.empty())
      all.push_back({.how = trouble::severity::note, .member = {}, .title = title, .text = text + ".", .commands = {}});
  std::stable_sort(all.begin(), all.end(), [](const trouble& a, const trouble& b) { return a.how < b.how; });
  return all;
}

} // namespace quorumd::cli
