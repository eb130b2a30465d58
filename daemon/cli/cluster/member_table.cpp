#include "daemon/cli/cluster/member_table.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

const std::vector<std::string> headings{"name",   "role",     "leader",    "address",
                                        "client", "priority", "connected", "behind"};

std::string cell(std::string_view text) {
  if (text.empty()) return "-";
  return escaped_text(text);
}

/// A follower only knows its own connections. The leader may have one that this node lacks.
std::string connected_cell(const client::members_reply& m, const client::member_row& r) {
  if (r.connected) return "yes";
  return m.from_leader ? "no" : "-";
}

std::vector<std::string> cells_of(const client::members_reply& m, const client::member_row& r) {
  std::vector<std::string> out{
      cell(r.name),           r.witness && r.role == client::member_role::voter ? "witness" : name_of(r.role),
      r.leader ? "yes" : "-", cell(r.address),
      cell(r.client_address), std::to_string(r.priority),
      connected_cell(m, r),   m.from_leader ? std::to_string(r.behind) : "-"};
  if (r.role == client::member_role::learner && r.promotes)
    out.emplace_back(r.witness ? "becomes a witness when it has caught up" : "becomes a voter when it has caught up");
  if (!r.timetable.empty()) out.push_back(std::format("priority at {}", cell(r.timetable)));
  return out;
}

void append_row(json_writer& w, const client::members_reply& m, const client::member_row& r) {
  w.begin_object().text("id", hex64(r.id.value())).text("name", r.name).text("address", r.address);
  w.text_or_null("client_address", r.client_address);
  w.text("role", name_of(r.role)).boolean("promotes", r.promotes).boolean("leader", r.leader);
  w.boolean("witness", r.witness).number("priority", r.priority);
  if (!r.timetable.empty()) w.text("priority_at", r.timetable);
  w.key("connected");
  if (r.connected || m.from_leader)
    w.boolean(r.connected);
  else
    w.null();
  w.number_or_null("match", bool(r.match), r.match.value());
  w.number_or_null("behind", m.from_leader, r.behind);
  w.text_or_null("incarnation", r.incarnation ? hex64(r.incarnation.value()) : std::string());
  w.end_object();
}

const client::member_row* find_row(const client::members_reply& m, std::string_view name) {
  const auto found = std::find_if(m.rows.begin(), m.rows.end(), [&](const auto& r) { return r.name == name; });
  return found == m.rows.end() ? nullptr : &*found;
}

} // namespace

const client::member_row* leader_of(const client::members_reply& m) {
  const auto found = std::find_if(m.rows.begin(), m.rows.end(), [](const auto& r) { return r.leader; });
  return found == m.rows.end() ? nullptr : &*found;
}

std::string members_table(const client::members_reply& m) {
  std::vector<std::vector<std::string>> lines{headings};
  for (const client::member_row& r : m.rows) lines.push_back(cells_of(m, r));
  return in_columns(lines) + (m.changing ? "a change of the members is under way\n" : "");
}

std::string members_json(const client::members_reply& m) {
  json_writer w;
  w.begin_object().text("cluster", hex64(m.cluster.value())).text("cluster_name", m.cluster_name);
  w.number("index", m.index.value()).boolean("changing", m.changing);
  w.boolean("from_leader", m.from_leader).key("members").begin_array();
  for (const client::member_row& r : m.rows) append_row(w, m, r);
  return w.end_array().end_object().line();
}

std::vector<std::string> new_names(const client::member_change& c) {
  std::vector<std::string> out;
  out.reserve(c.members.size());
  for (const client::member_spec& s : c.members) out.push_back(s.new_name.empty() ? s.name : s.new_name);
  return out;
}

std::vector<std::string> promotion::take(const client::members_reply& m) {
  std::vector<std::string> voters;
  if (m.index < since_) return voters; // this node does not know the change yet
  std::uint64_t match = 0;
  std::uint64_t behind = 0;
  for (const std::string& name : names_) {
    const auto waits = std::find(waiting_.begin(), waiting_.end(), name);
    const client::member_row* row = find_row(m, name);
    if (row == nullptr) {
      if (waits != waiting_.end() && gone_.empty()) gone_ = name;
      continue;
    }
    match += row->match.value();
    behind += row->behind;
    if (waits == waiting_.end() || row->role != client::member_role::voter) continue;
    voters.push_back(name);
    waiting_.erase(waits);
  }
  if (!m.from_leader) return voters;
  if (!std::exchange(begun_, true)) first_match_ = match;
  match_ = std::max(first_match_, match);
  behind_ = behind;
  return voters;
}

double promotion::share() const {
  if (!begun_ || match_ + behind_ == 0) return -1;
  return static_cast<double>(match_) / static_cast<double>(match_ + behind_);
}

} // namespace quorumd::cli
