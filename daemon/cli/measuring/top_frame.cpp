#include "daemon/cli/measuring/top_frame.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <format>

namespace quorumd::cli {
namespace {

constexpr std::size_t frame_columns = 18;
constexpr std::array<const char*, frame_columns> column_titles{"NAME",   "ROLE", "PUTS/S", "P50",    "P99",   "READS/S",
                                                               "P50",    "P99",  "BATCH",  "SYNC99", "LAG99", "QUEUED",
                                                               "BEHIND", "CONN", "CPU",    "MEMORY", "DISK",  "KEYS"};

/// Columns that a narrow terminal omits, in this order: BATCH, LAG99, CONN, the reads' P50, DISK, SYNC99, the puts'
/// P50, QUEUED, the reads' P99, KEYS, BEHIND.
constexpr std::array<std::size_t, 11> narrow_top_drops{8, 10, 13, 6, 16, 9, 3, 11, 7, 17, 12};

/// The work of one member between two sights.
class course {
 public:
  course(const node_sight& n, const client::metrics_reply* earlier)
      : n_(n)
      , earlier_(earlier) {}

  [[nodiscard]] bool known() const { return n_.metrics.has_value() && earlier_ != nullptr; }
  [[nodiscard]] double seconds() const { return static_cast<double>((n_.metrics->up - earlier_->up).count()) / 1000; }
  [[nodiscard]] metrics::histogram get(const char* name) const { return measured(*n_.metrics, earlier_, name); }
  [[nodiscard]] std::string rate(const metrics::histogram& h) const {
    return seconds() <= 0 ? "-" : short_number(static_cast<double>(h.count()) / seconds());
  }
  [[nodiscard]] std::string cpu() const {
    const auto spent = static_cast<double>(reading_of(*n_.metrics, "process.cpu_ns")) -
                       static_cast<double>(reading_of(*earlier_, "process.cpu_ns"));
    return std::format("{:.1f}%", seconds() <= 0 ? 0 : spent / (seconds() * 1e7));
  }
  /// The lag of all loops together.
  [[nodiscard]] metrics::histogram lag() const {
    metrics::histogram all;
    for (const auto& d : n_.metrics->distributions)
      if (d.name == "loop.lag") all.merge(measured(*n_.metrics, earlier_, d.name, d.of));
    return all;
  }

 private:
  const node_sight& n_;
  const client::metrics_reply* earlier_;
};

std::string quantile(const metrics::histogram& h, double q) {
  return h.count() == 0 ? "-"
                        : duration_text(phrases::nanoseconds(static_cast<double>(h.quantile(q))), time_style::measured);
}

std::array<std::string, frame_columns> row_of(const node_sight& n, const client::metrics_reply* earlier) {
  std::array<std::string, frame_columns> r;
  r.fill("-");
  r[0] = escaped_text(n.row.name);
  r[1] = n.row.error.empty() ? client::role_of(n.row) : "unreachable";
  if (n.row.error.empty()) {
    r[12] = short_number(static_cast<double>(n.row.lag));
    if (!n.row.of_keyspace) r[16] = size_text(static_cast<double>(n.row.disk_bytes));
    if (n.row.has_store()) r[17] = short_number(static_cast<double>(n.row.keys));
  }
  if (!n.metrics) return r;
  std::uint64_t queued = 0;
  for (const auto* queue : {"queue.proposed", "queue.forwarded", "queue.waiting", "queue.reads"})
    queued += reading_of(*n.metrics, queue);
  r[11] = short_number(static_cast<double>(queued));
  r[13] = std::to_string(reading_of(*n.metrics, "client.connections"));
  r[15] = size_text(static_cast<double>(reading_of(*n.metrics, "process.resident_bytes")));
  const course c(n, earlier);
  if (!c.known()) return r;
  const metrics::histogram puts = c.get("put.whole");
  const metrics::histogram reads = c.get("read.whole");
  r[2] = c.rate(puts);
  r[3] = quantile(puts, 0.5);
  r[4] = quantile(puts, 0.99);
  r[5] = c.rate(reads);
  r[6] = quantile(reads, 0.5);
  r[7] = quantile(reads, 0.99);
  const metrics::histogram batch = c.get("put.batch");
  if (batch.count() != 0) r[8] = short_number(batch.mean());
  r[9] = quantile(c.get("log.sync"), 0.99);
  r[10] = quantile(c.lag(), 0.99);
  r[14] = c.cpu();
  return r;
}

/// A tenant gets no measurements, so the status alone tells.
bool is_reached(const node_sight& n) {
  return n.row.of_keyspace ? n.row.error.empty() : n.error.empty();
}

std::string summary(const std::vector<node_sight>& now, const std::vector<node_sight>& earlier) {
  const auto leads = [](const node_sight& n) { return n.row.error.empty() && n.row.role == raft::role::leader; };
  const auto leader = std::find_if(now.begin(), now.end(), leads);
  if (leader == now.end()) return "no leader";
  std::string out = std::format("leader {}, term {}", escaped_text(leader->row.name), leader->row.term.value());
  const auto has_store = [](const node_sight& n) { return n.row.has_store(); };
  const auto counted_at = has_store(*leader) ? leader : std::ranges::find_if(now, has_store);
  if (counted_at != now.end()) out += std::format(", revision {}", grouped(counted_at->row.revision.value()));
  if (leader->row.of_keyspace) return out; // the rates are those of all keyspaces
  double puts = 0;
  double reads = 0;
  bool known = false;
  for (const node_sight& n : now) {
    const course c(n, same_node(earlier, n));
    if (!c.known() || c.seconds() <= 0) continue;
    known = true;
    // The follower also counts a put that it forwards.
    if (!n.row.further.empty()) // any member may lead a group
      puts += static_cast<double>(c.get("put.commit").count()) / c.seconds();
    else if (leads(n))
      puts += static_cast<double>(c.get("put.whole").count()) / c.seconds();
    reads += static_cast<double>(c.get("read.whole").count()) / c.seconds();
  }
  if (known) out += std::format("; {} puts/s, {} reads/s", short_number(puts), short_number(reads));
  return out;
}

std::vector<std::string> cropped_lines(std::string text, std::size_t width) {
  text.pop_back();
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) line = cropped(line, width);
  return lines;
}

} // namespace

std::vector<std::string> top_frame(const std::vector<node_sight>& now, const std::vector<node_sight>& earlier,
                                   std::size_t width) {
  std::vector<std::array<std::string, frame_columns>> rows;
  auto& titles = rows.emplace_back();
  std::copy(column_titles.begin(), column_titles.end(), titles.begin());
  for (const node_sight& n : now) rows.push_back(row_of(n, same_node(earlier, n)));
  std::array<std::size_t, frame_columns> widths{};
  for (const auto& r : rows)
    for (std::size_t i = 0; i < frame_columns; ++i) widths[i] = std::max(widths[i], r[i].size());
  const auto reached = std::count_if(now.begin(), now.end(), is_reached);
  std::vector<std::string> lines{std::format("{} of {} reached", reached, counted(now.size(), "member")),
                                 summary(now, earlier), ""};
  const std::vector<std::size_t> fitting = columns_that_fit(widths, width, narrow_top_drops);
  for (const auto& r : rows) {
    std::string line;
    for (const std::size_t i : fitting) {
      if (i != 0) line += "  ";
      const std::string gap(widths[i] - r[i].size(), ' ');
      line += i < 2 ? r[i] + gap : gap + r[i];
    }
    lines.push_back(std::move(line));
  }
  for (const node_sight& n : now)
    if (!is_reached(n)) lines.push_back(std::format("{}: {}", escaped_text(n.row.name), escaped_text(n.error)));
  if (std::ranges::any_of(now, [](const node_sight& n) { return n.row.of_keyspace; }))
    lines.emplace_back("only clients of the keyspace 'default' get the members' measurements");
  return lines;
}

std::vector<std::string> keyspace_frame(const keyspace_sight& now, const keyspace_sight& earlier, std::size_t width) {
  if (now.rows.empty()) return {};
  const double seconds = std::chrono::duration<double>(now.at - earlier.at).count();
  std::vector<std::vector<std::string>> cells{
      {"KEYSPACE", "WRITES/S", "REQUESTS/S", "KEYS", "SIZE", "QUOTA", "WATCHES"}};
  for (const client::keyspace_row& row : now.rows) {
    const auto before = std::ranges::find(earlier.rows, row.id, &client::keyspace_row::id);
    const auto rate = [&](std::uint64_t client::keyspace_row::* counter) -> std::string {
      if (before == earlier.rows.end() || now.boot != earlier.boot || seconds <= 0) return "-";
      const std::uint64_t old = (*before).*counter;
      return old > row.*counter ? "-" : short_number(static_cast<double>(row.*counter - old) / seconds);
    };
    cells.push_back({row.record.name, rate(&client::keyspace_row::writes), rate(&client::keyspace_row::requests),
                     short_number(static_cast<double>(row.keys)), size_text(static_cast<double>(row.stored_bytes)),
                     size_text(static_cast<double>(row.record.settings.quota_bytes)),
                     short_number(static_cast<double>(row.watches))});
  }
  std::string text =
      std::format("\nThe busiest and largest of {}; requests and watches at ", counted(now.total, "keyspace"));
  append_escaped(text, now.member);
  return cropped_lines(text + "\n" + in_columns(cells), width);
}

std::vector<std::string> busiest_frame(const client_sight& now, std::size_t width) {
  // Questions about the cluster, such as those of `top`, have no size.
  if (now.prefixes.empty() && std::ranges::all_of(now.clients, [](const auto& c) { return c.received_bytes == 0; }))
    return {};
  return cropped_lines(
      std::format("\nThe busiest clients and prefixes\n{}", clients_tables(now, client::clients_action::busiest)),
      width);
}

} // namespace quorumd::cli
