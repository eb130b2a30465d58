#include "daemon/cli/measuring/top_keyspaces.hpp"

#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/node_metrics.hpp"

#include <absl/strings/str_split.h>

#include <algorithm>

namespace quorumd::cli {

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
