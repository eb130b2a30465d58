#include "daemon/cli/measuring/top_keyspaces.hpp"

#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/node_metrics.hpp"
#include "daemon/cli/keyspaces/keyspace_calls.hpp"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::uint32_t keyspaces_of_each_kind = 5;
/// A member in trouble must not delay the frame for long.
constexpr std::chrono::milliseconds keyspaces_timeout{1000};

bool is_lasting_refusal(wire::request_errc code) {
  using enum wire::request_errc;
  return code == invalid || code == denied || code == refused || code == store;
}

} // namespace

coro::task<keyspace_sight> look_at_keyspaces(command_context* s, bool refused) {
  keyspace_sight sight{.refused = refused};
  if (refused || !s->options.keyspace.empty()) co_return sight;
  command_context hurried = *s;
  hurried.timeout = std::min(s->timeout, keyspaces_timeout);
  static constexpr std::array kinds{client::keyspace_action::busiest, client::keyspace_action::largest};
  for (const client::keyspace_action kind : kinds) {
    client::keyspace_request question{.action = kind, .part = keyspaces_of_each_kind};
    keyspaces_result answer = co_await ask_keyspaces(&hurried, std::move(question));
    if (answer.has_error()) co_return keyspace_sight{.refused = is_lasting_refusal(answer.error().code())};
    if (answer->total == 0) break;
    if (std::exchange(sight.boot, s->client.server().boot) != s->client.server().boot) sight.rows.clear();
    sight.total = answer->total;
    for (client::keyspace_row& row : answer->rows)
      if (std::ranges::count(sight.rows, row.id, &client::keyspace_row::id) == 0) sight.rows.push_back(std::move(row));
  }
  sight.member = s->client.node_name();
  sight.at = s->loop.now();
  co_return sight;
}

std::vector<std::string> keyspace_frame(const keyspace_sight& now, const keyspace_sight& earlier, std::size_t width) {
  if (now.rows.empty()) return {};
  const double seconds = std::chrono::duration<double>(now.at - earlier.at).count();
  std::vector<std::vector<std::string>> cells{
      {"KEYSPACE", "WRITES/S", "REQUESTS/S", "KEYS", "SIZE", "QUOTA", "WATCHES"}};
  for (const client::keyspace_row& row : now.rows) {
    const auto before = std::ranges::find(earlier.rows, row.id, &client::keyspace_row::id);
    const auto rate = [&](std::uint64_t client::keyspace_row::*counter) -> std::string {
      if (before == earlier.rows.end() || now.boot != earlier.boot || seconds <= 0) return "-";
      const std::uint64_t old = (*before).*counter;
      return old > row.*counter ? "-" : short_number(static_cast<double>(row.*counter - old) / seconds);
    };
    cells.push_back({row.record.name, rate(&client::keyspace_row::writes), rate(&client::keyspace_row::requests),
                     short_number(static_cast<double>(row.keys)), short_bytes(static_cast<double>(row.stored_bytes)),
                     short_bytes(static_cast<double>(row.record.settings.quota_bytes)),
                     short_number(static_cast<double>(row.watches))});
  }
  std::string text = "\nThe busiest and largest of " + counted(now.total, "keyspace") + "; requests and watches at ";
  append_escaped(text, now.member);
  text += "\n" + in_columns(cells);
  text.pop_back();
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) line = cropped(line, width);
  return lines;
}

} // namespace quorumd::cli
