#include "daemon/cli/cluster/hash.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/cluster/status_command.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/protocol/verification.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <map>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr auto hash_at_most = std::chrono::seconds(2); // time for all members to reach one revision
constexpr auto hash_interval = std::chrono::milliseconds(100);
constexpr int disagree_code = 1;

/// Names of members by their hash.
using holders_of = std::map<std::uint64_t, std::vector<std::string>>;

std::size_t count_of(const holders_of& holders) {
  std::size_t n = 0;
  for (const auto& [hash, names] : holders) n += names.size();
  return n;
}

/// The members with the majority's hash; null if there is no majority.
const std::vector<std::string>* most_of(const holders_of& holders) {
  for (const auto& [hash, names] : holders)
    if (2 * names.size() > count_of(holders)) return &names;
  return nullptr;
}

bool has_more_than_default(std::span<const client::status_row> rows) {
  return client::groups_in(rows) > 1 || std::ranges::any_of(rows, &client::status_row::has_keyspaces);
}

int show_hashes(const command_context& s, std::span<const client::status_row> rows, const hash_comparison& c) {
  const std::string text = comparison_text(c);
  const int code = print(s.json ? hash_json(rows, c) : hash_table(rows) + text + "\n");
  if (has_more_than_default(rows)) {
    const client::verification all = client::verify_all_groups(rows);
    const std::string note =
        std::format("these hashes cover only the keyspace 'default'. With all keyspaces: {}", verification_text(all));
    if (!all.differ.empty() && c.differ.empty())
      return complain(error(disagree_code, std::format("{}. Keep the data directories", note)));
    remark(note);
  }
  if (code != config::exit_code::ok || c.whole()) return code;
  if (c.differ.empty()) return complain(error(config::exit_code::unavailable, text));
  return complain(
      error(disagree_code, std::format("{}. Keep the data directories, and run 'quorumd status --verify'", text)));
}

coro::task<int> ask_hashes(command_context* s) {
  for (const coro::time_point until = s->loop.now() + hash_at_most;;) {
    const auto rows = co_await ask_members(s);
    if (rows.has_error()) co_return complain(rows.error());
    if (const auto hidden = hidden_hashes(*rows)) co_return complain(*hidden);
    const hash_comparison c = compare_hashes(*rows);
    const bool is_whole =
        c.whole() && (!has_more_than_default(*rows) || client::verify_all_groups(*rows).missing.empty());
    if (is_whole || !c.differ.empty() || s->loop.now() >= until) co_return show_hashes(*s, *rows, c);
    co_await s->loop.timers().sleep_for(hash_interval);
  }
}

int run_hash(const invocation& in) {
  return run_client(in, [](command_context& s) { return ask_hashes(&s); });
}

/// Where the states begin to differ; empty if the members do not know.
std::string where(const client::verification& v) {
  if (!v.unequal.revision) return {};
  const std::string to = std::to_string(v.unequal.revision.value());
  if (!v.equal.index) return std::format(". They began to differ at or before revision {}", to);
  const revision from = std::min(v.equal.revision.next(), v.unequal.revision);
  return std::format(". They began to differ between revisions {} and {}", from.value(), to);
}

} // namespace

hash_comparison compare_hashes(std::span<const client::status_row> rows) {
  hash_comparison c;
  std::map<std::pair<revision, revision>, holders_of> at;
  for (const client::status_row& r : rows) {
    if (r.error.empty() && r.witness) continue;
    if (r.error.empty() && r.keys_hash != 0)
      at[{r.revision, r.compacted}][r.keys_hash].push_back(r.name);
    else
      c.missing.push_back(r.name);
  }
  if (at.empty()) return c;
  const auto widest = std::max_element(
      at.begin(), at.end(), [](const auto& a, const auto& b) { return count_of(a.second) < count_of(b.second); });
  for (const auto& [where, holders] : at) {
    const std::vector<std::string>* const most = most_of(holders);
    const bool compared = where == widest->first;
    for (const auto& [hash, names] : holders) {
      auto& to = &names != most ? c.differ : compared ? c.agree : c.missing;
      to.insert(to.end(), names.begin(), names.end());
    }
  }
  return c;
}

std::string comparison_text(const hash_comparison& c) {
  if (!c.differ.empty() && c.agree.empty()) return std::format("the keys of {} differ", listed(c.differ));
  if (!c.differ.empty())
    return std::format("the keys of {} differ from those of {}", listed(c.differ), listed(c.agree));
  if (c.agree.empty()) return std::format("not compared: {}", listed(c.missing));
  std::string out = c.agree.size() == 1 ? std::format("{} has nothing to compare with", listed(c.agree))
                                        : std::format("the keys of {} are equal", listed(c.agree));
  if (!c.missing.empty()) out += std::format("; not compared: {}", listed(c.missing));
  return out;
}

std::string hash_table(std::span<const client::status_row> rows) {
  std::vector<std::vector<std::string>> lines{{"id", "name", "revision", "compacted", "hash"}};
  for (const client::status_row& r : rows) {
    std::vector<std::string> line{hex64(r.id.value()), escaped_text(r.name)};
    if (!r.error.empty() || r.keys_hash == 0) {
      line.resize(lines.front().size(), "-");
      line.push_back(escaped_text(r.witness         ? "a witness holds no keys"
                                  : r.error.empty() ? "it sends no hash"
                                                    : r.error));
    } else {
      line.insert(line.end(),
                  {std::to_string(r.revision.value()), std::to_string(r.compacted.value()), hex64(r.keys_hash)});
    }
    lines.push_back(std::move(line));
  }
  return in_columns(lines);
}

std::string hash_json(std::span<const client::status_row> rows, const hash_comparison& c) {
  json_writer w;
  w.begin_object().key("members").begin_array();
  for (const client::status_row& r : rows) {
    w.begin_object().text("id", hex64(r.id.value())).text("name", r.name);
    if (r.error.empty() && r.keys_hash != 0) {
      w.number("revision", r.revision.value()).number("compacted", r.compacted.value());
      w.text("hash", hex64(r.keys_hash));
    } else {
      w.key("revision").null().key("compacted").null().key("hash").null();
      if (!r.error.empty()) w.text("error", r.error);
    }
    w.end_object();
  }
  w.end_array();

  w.texts("agree", c.agree);
  w.texts("differ", c.differ);
  w.texts("not_compared", c.missing);
  return w.end_object().line();
}

command_spec hash_command() {
  return {.name = "hash",
          .summary = "compare the members' keys",
          .details =
              "Prints a row for each member, with a hash of its keys and their history, and says whether the hashes\n"
              "are equal. Members must be at the same revision, so the command waits up to two seconds for those\n"
              "that lag. During constant writes, use 'quorumd status --verify', which compares earlier states.\n"
              "\n"
              "The rows are about the keyspace 'default'. A note compares the other keyspaces too.\n"
              "\n"
              "Exits with 1 if members differ in any keyspace, and with 2 if some rows could not be compared.",
          .examples = {"quorumd hash", "quorumd hash --output json"},
          .run = run_hash};
}

std::string verification_text(const client::verification& v) {
  const std::string at =
      std::format(" at index {}{}", v.at.value(), v.group == 0 ? "" : std::format(" of group {}", v.group));
  if (!v.differ.empty() && v.same.empty())
    return std::format("the states of {} differ{}{}", listed(v.differ), at, where(v));
  if (!v.differ.empty())
    return std::format("the state of {} differs from that of {}{}{}", listed(v.differ), listed(v.same), at, where(v));
  if (!v.at) return std::format("not compared: {} have no index in common yet", listed(v.missing));
  std::string out = v.same.size() == 1 ? std::format("{} has nothing to compare with{}", listed(v.same), at)
                                       : std::format("the states of {} are equal{}", listed(v.same), at);
  if (v.group != 0) out += ", and in all other groups";
  if (!v.missing.empty()) out += std::format("; not compared: {}", listed(v.missing));
  return out;
}

} // namespace quorumd::cli
