#include "daemon/cli/cluster/status_command.hpp"

#include "config/phrases/plain_line.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/group_status.hpp"
#include "daemon/cli/framework/views/hotstuff_status.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/health/catalog.hpp"
#include "daemon/health/cluster_notes.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <vector>

namespace quorumd::cli {
namespace {

constexpr std::array<std::string_view, 13> status_columns{"id",         "name",    "role",     "leader", "term",
                                                          "commit",     "applied", "revision", "keys",   "store_bytes",
                                                          "disk_bytes", "version", "lag"};
/// Columns that a narrow terminal omits, in this order: id, disk_bytes, commit, term, version, applied, store_bytes,
/// leader.
constexpr std::array<std::size_t, 8> narrow_status_drops{0, 10, 5, 4, 11, 6, 9, 3};
constexpr std::string_view unreachable = "unreachable";

std::string name_of_leader(std::span<const client::status_row> rows, node_id leader) {
  if (!leader) return "-";
  const auto found = std::find_if(rows.begin(), rows.end(), [&](const auto& r) { return r.id == leader; });
  return found == rows.end() || found->name.empty() ? hex64(leader.value()) : found->name;
}

std::vector<std::string> cells_of(std::span<const client::status_row> rows, const client::status_row& r) {
  const std::string name = escaped_text(r.name);
  if (!r.error.empty()) {
    std::vector<std::string> out{hex64(r.id.value()), name, std::string(unreachable)};
    out.resize(status_columns.size(), "-");
    const std::string why = escaped_text(r.error);
    out.push_back(why);
    return out;
  }
  const auto figure = [](bool is_known, std::uint64_t n) { return is_known ? std::to_string(n) : "-"; };
  std::vector<std::string> out{hex64(r.id.value()),
                               name,
                               client::role_of(r),
                               name_of_leader(rows, r.leader),
                               std::to_string(r.term.value()),
                               std::to_string(r.commit.value()),
                               std::to_string(r.applied.value()),
                               figure(r.has_store(), r.revision.value()),
                               figure(r.has_store(), r.keys),
                               figure(r.has_store(), r.store_bytes),
                               figure(!r.of_keyspace, r.disk_bytes),
                               r.version,
                               std::to_string(r.lag)};
  const std::string corrupt = health::corruption_of(r);
  if (corrupt.empty()) return out;
  std::string why = "CORRUPT: ";
  append_escaped(why, corrupt);
  out.push_back(why);
  return out;
}

/// Each condition stands once: in the row of its member, or else in that of the member that has assessed them.
void append_condition(json_writer& w, const health::condition& c) {
  w.begin_object().text("code", c.code).text("severity", name_of(c.how)).text_or_null("subject", c.about());
  w.number_or_null("since_unix_ms", c.since_ms != 0, c.since_ms).text("title", c.title).text("text", c.text);
  w.text("advice", c.advice).texts("commands", c.commands).text("help", health::help_for(c)).end_object();
}

/// Writes a note for each condition, with the parts that the table and the verdict lack. With `only_notes`, it leaves
/// out the conditions that change the verdict.
void remark_conditions(std::span<const health::condition> all, bool only_notes) {
  using enum health::code;
  for (health::condition c : all) {
    if (c.how != health::severity::note) {
      if (only_notes || is(c, member_unreachable) || is(c, member_refused) || is(c, corrupt)) continue;
      if (c == all.front() && (c.how == health::severity::stops || c.advice.empty())) continue;
      if (c == all.front()) c.advice.clear();
    }
    remark(health::line_of(c));
  }
}

void append_conditions(json_writer& w, std::span<const health::condition> all, std::span<const client::status_row> rows,
                       const client::status_row& r) {
  const auto assessor = std::ranges::find_if(rows, [](const client::status_row& o) { return o.assessed.has_value(); });
  const auto row_of = [&](const health::condition& c) {
    const auto own = c.member.empty() ? rows.end() : std::ranges::find(rows, c.member, &client::status_row::name);
    return own != rows.end() ? own : assessor != rows.end() ? assessor : rows.begin();
  };
  w.key("conditions").begin_array();
  for (const health::condition& c : all)
    if (&*row_of(c) == &r) append_condition(w, c);
  w.end_array();
}

void append_rows(json_writer& w, std::span<const client::status_row> rows) {
  const std::vector<health::condition> conditions = health::conditions_in(rows);
  w.begin_array();
  for (const auto& r : rows) {
    w.begin_object().text("id", hex64(r.id.value())).text("name", r.name);
    if (r.refused) w.boolean("refused", true);
    if (!r.split.empty()) w.text("split", r.split);
    if (!r.error.empty()) {
      w.text("role", unreachable);
      for (std::size_t i = 3; i < status_columns.size(); ++i) w.key(status_columns[i]).null();
      for (const char* key : {"quota_bytes", "nearly_full", "speaks"}) w.key(key).null();
      w.text("error", r.error);
      append_conditions(w, conditions, rows, r);
      w.end_object();
      continue;
    }
    w.text("role", client::role_of(r)).text_or_null("leader", r.leader ? hex64(r.leader.value()) : "");
    w.number("term", r.term.value()).number("commit", r.commit.value());
    w.number("applied", r.applied.value());
    w.number_or_null("revision", r.has_store(), r.revision.value());
    w.number_or_null("keys", r.has_store(), r.keys);
    w.number_or_null("store_bytes", r.has_store(), r.store_bytes);
    w.number_or_null("store_memory_bytes", r.has_store(), r.store_memory_bytes());
    if (r.memory_bytes != 0) w.number("memory_limit_bytes", r.memory_bytes).number("all_stores_bytes", r.stores_bytes);
    w.number_or_null("disk_bytes", !r.of_keyspace, r.disk_bytes);
    w.text("version", r.version).number("lag", r.lag);
    w.number_or_null("quota_bytes", r.has_store(), health::quota_of(r));
    if (r.has_store())
      w.boolean("nearly_full", health::is_nearly_full(r, rows));
    else
      w.key("nearly_full").null();
    w.number("speaks", std::uint64_t{r.speaks});
    if (r.certificate_days >= 0) w.number("certificate_days_left", static_cast<std::uint64_t>(r.certificate_days));
    if (r.archived_ms != 0) w.number("archived_unix_ms", r.archived_ms);
    if (r.loading) w.boolean("loading", true);
    if (r.lacks_entries) w.boolean("lacks_entries", true);
    if (r.diverged) w.boolean("diverged", true);
    if (r.log_backlog_s != 0) w.number("log_backlog_seconds", std::uint64_t{r.log_backlog_s});
    if (r.calendar_ms != 0 || r.clock_skew_ms != 0) w.number("clock_skew_ms", static_cast<double>(r.clock_skew_ms), 0);
    if (r.timing) append_patience(w, *r.timing);
    if (r.hotstuff) append_hotstuff(w, *r.hotstuff);
    append_groups(w, r);
    if (const std::string why = health::corruption_of(r); !why.empty()) w.text("corrupt", why);
    append_conditions(w, conditions, rows, r);
    w.end_object();
  }
  w.end_array();
}

constexpr auto verify_at_most = std::chrono::seconds(2); // time for slower members to reach a common index
constexpr auto verify_interval = std::chrono::milliseconds(100);

int show_verified(const command_context& s, std::span<const client::status_row> rows, const client::verification& v) {
  const std::string text = verification_text(v);
  int code = print(s.json ? verified_json(rows, v) : status_table(rows) + text + "\n");
  if (code != config::exit_code::ok || v.whole()) return code;
  code = v.differ.empty() ? config::exit_code::unavailable : config::exit_code::corruption;
  return complain(error(code, v.differ.empty() ? text
                                               : std::format("{}. Keep the data directories, and replace the members "
                                                             "that differ (docs/operating/troubleshooting.md)",
                                                             text)));
}

/// Whether every member that answered could be compared.
bool settled(std::span<const client::status_row> rows, const client::verification& v) {
  const auto silent = std::count_if(rows.begin(), rows.end(), [](const auto& r) { return !r.error.empty(); });
  return v.at && v.missing.size() == static_cast<std::size_t>(silent);
}

/// The memory of the stores that packing has made much smaller than their sizes; empty if there are none.
std::string packed_stores(std::span<const client::status_row> rows) {
  constexpr std::int64_t saved_bytes_min = std::int64_t{1} << 20;
  std::string list;
  for (const client::status_row& r : rows)
    if (r.has_store() && r.saved_bytes >= saved_bytes_min && r.store_memory_bytes() < r.store_bytes / 10 * 9)
      list += std::format("{}{} at {}", list.empty() ? "" : ", ",
                          size_text(static_cast<double>(r.store_memory_bytes())), escaped_text(r.name));
  return list.empty() ? list : std::format("Similar values are stored once, so the store takes {}", list);
}

coro::task<int> status(command_context* s, bool verified, bool checked) {
  for (const coro::time_point until = s->loop.now() + verify_at_most;;) {
    const auto rows = co_await ask_members(s);
    if (rows.has_error()) co_return complain(rows.error());
    if (!verified) {
      const int code = print(s->json ? status_json(*rows) : status_table(*rows, output_columns().value_or(SIZE_MAX)));
      const std::vector<health::condition> conditions = health::conditions_in(*rows, s->client.node_name());
      remark_conditions(conditions, s->json);
      const auto is_old = [](const health::condition& c) { return is(c, health::code::archive_old); };
      if (const auto end = health::archive_end_of(*rows); end && std::ranges::none_of(conditions, is_old))
        remark(end->text());
      if (const std::string line = packed_stores(*rows); !line.empty() && !s->json) remark(line);
      // Programs read each line of standard output as a member.
      if (const client::hotstuff_report* h = health::hotstuff_in(*rows); h != nullptr && !s->json)
        for (std::string& line : hotstuff_lines(*h)) write_message(std::move(line));
      if (const std::string line = group_leaders(*rows); !line.empty() && !s->json) write_message(line);
      const std::string verdict = health::verdict_of(*rows, s->client.node_name());
      if (!s->json) write_message(phrases::plain_line(verdict));
      co_return checked && !health::is_healthy(conditions) ? config::exit_code::unavailable : code;
    }
    if (const auto hidden = hidden_hashes(*rows)) co_return complain(*hidden);
    const client::verification v = client::verify_all_groups(*rows);
    if (settled(*rows, v) || s->loop.now() >= until) co_return show_verified(*s, *rows, v);
    // No member reports when it has caught up, so ask again.
    co_await s->loop.timers().sleep_for(verify_interval);
  }
}

int run_status(const invocation& in) {
  if (in.has("verify") && in.has("check")) return complain(usage("give either --verify or --check"));
  return run_client(in, [&in](command_context& s) { return status(&s, in.has("verify"), in.has("check")); });
}

} // namespace

std::string status_table(std::span<const client::status_row> rows, std::size_t width) {
  std::vector<std::vector<std::string>> lines{{status_columns.begin(), status_columns.end()}};
  for (const auto& r : rows) lines.push_back(cells_of(rows, r));
  std::array<std::size_t, status_columns.size()> widths{};
  for (const auto& line : lines)
    for (std::size_t i = 0; i < status_columns.size(); ++i) widths[i] = std::max(widths[i], line[i].size());
  const std::vector<std::size_t> fitting = columns_that_fit(widths, width, narrow_status_drops);
  std::string below;
  for (auto& line : lines) {
    if (line.size() > status_columns.size() && fitting.size() < status_columns.size()) { // there is no room for a note
      below += std::format("{}: {}\n", line[1], line.back());
      line.pop_back();
    }
    std::vector<std::string> narrow;
    for (const std::size_t i : fitting) narrow.push_back(std::move(line[i]));
    for (std::size_t i = status_columns.size(); i < line.size(); ++i) narrow.push_back(std::move(line[i])); // a note
    line = std::move(narrow);
  }
  return in_columns(lines) + below;
}

std::string status_json(std::span<const client::status_row> rows) {
  json_writer w;
  append_rows(w, rows);
  return w.line();
}

std::optional<error> hidden_hashes(std::span<const client::status_row> rows) {
  if (health::in_keyspace(rows))
    return error(
        config::exit_code::unavailable,
        "members do not compare a single keyspace. Run 'quorumd status --verify' in the keyspace 'default': it "
        "compares all of them");
  const auto shows = [](const client::status_row& r) { return !r.marks.empty(); };
  if (std::ranges::any_of(rows, shows) || std::ranges::none_of(rows, &client::status_row::hides_hashes))
    return std::nullopt;
  return error(config::exit_code::unavailable,
               "permission denied: the hashes need a user with the role quorumd:monitor, at a member that holds data");
}

std::string verified_json(std::span<const client::status_row> rows, const client::verification& v) {
  json_writer w;

  w.begin_object().key("members");
  append_rows(w, rows);
  w.number("index", v.at.value());
  if (v.group != 0) w.number("group", std::uint64_t{v.group});
  w.texts("same", v.same);
  w.texts("differ", v.differ);
  w.texts("not_compared", v.missing);
  return w.end_object().line();
}

command_spec status_command() {
  return {
      .name = "status",
      .summary = "print a row for each node of the cluster",
      .options = {{"verify", "", option_kind::flag,
                   "compare the members' states: 71 if one differs, 2 if one cannot be compared"},
                  {"check", "", option_kind::flag, "exit with 2 unless the cluster is healthy"}},
      .details =
          "Columns: id (hexadecimal); name; role (leader, follower, candidate, witness, unreachable); leader\n"
          "(name, or id in JSON); term; commit; applied; revision; keys; store_bytes (the size of the state and\n"
          "its history, which storage.quota_bytes limits); disk_bytes; version; lag (committed\n"
          "entries that the node has not applied). The row of an unreachable node ends with the reason. That\n"
          "begins with 'refused, because' if the node runs, but its handshake fails.\n"
          "\n"
          "Narrow terminals show fewer columns. Notes after the table name the conditions that it does not show,\n"
          "such as a full tenant, a failing archive, or a certificate that expires soon. In JSON, each row has\n"
          "'conditions'; those of the whole cluster are in the row of the node that answers.\n"
          "\n"
          "A store of similar values takes less memory than store_bytes. A note says so; JSON has store_memory_bytes.\n"
          "\n"
          "In a keyspace other than 'default', only the node that answers shows revision, keys and store_bytes.\n"
          "\n"
          "With several Raft groups, the table shows the keyspace's group. In 'default', a line names the leaders\n"
          "of all groups, and JSON has each member's view of them.\n"
          "\n"
          "A HotStuff member adds its epoch, view, weights and approvals. There the term is the epoch, and\n"
          "the rows of the other members are only their word.\n"
          "\n"
          "The last line, on standard error, begins with healthy, degraded or unavailable. It says what to do,\n"
          "and how many failures the cluster survives. Only with --check, the exit code depends on it.\n"
          "'quorumd health' checks a single node.",
      .examples = {"quorumd status", "quorumd status --verify",
                   "quorumd status --endpoint 10.0.0.1:2379,10.0.0.2:2379 --output json"},
      .run = run_status};
}

} // namespace quorumd::cli
