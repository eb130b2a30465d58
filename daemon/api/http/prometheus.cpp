#include "daemon/api/http/prometheus.hpp"

#include "consensus/types/hex.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <format>
#include <span>
#include <string_view>

namespace quorumd::api {
namespace {

using client::metric_unit;

/// From 10 us to 10 s.
constexpr std::array<std::uint64_t, 19> time_bounds{
    10'000,      25'000,        50'000,        100'000,       250'000,       500'000,     1'000'000,
    2'500'000,   5'000'000,     10'000'000,    25'000'000,    50'000'000,    100'000'000, 250'000'000,
    500'000'000, 1'000'000'000, 2'500'000'000, 5'000'000'000, 10'000'000'000};
constexpr std::array<std::uint64_t, 12> count_bounds{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096};
constexpr std::array<std::uint64_t, 10> byte_bounds{256,     1024,      4096,      16'384,     65'536,
                                                    262'144, 1'048'576, 4'194'304, 16'777'216, 67'108'864};

/// Values that only grow.
constexpr std::array<std::string_view, 33> growing{
    "link.bytes",           "store.puts",          "store.deletions",       "store.ranges",
    "store.transactions",   "peer.sent_bytes",     "peer.received_bytes",   "peer.dropped",
    "grpc.sent_bytes",      "grpc.received_bytes", "log.segments_prepared", "log.segments_recycled",
    "log.segments_removed", "log.moved_bytes",     "snapshot.sent_bytes",   "snapshot.sent_wire_bytes",
    "snapshot.known_bytes", "process.cpu_ns",      "raft.leader_changes",   "raft.false_elections",
    "client.writes_failed", "grpc.started",        "grpc.received",         "grpc.sent",
    "grpc.handled",         "hotstuff.blocks",     "hotstuff.messages",     "hotstuff.batch_messages",
    "hotstuff.refused",     "keyspaces.visits",    "group.leader_changes",  "raft.late_heartbeats",
    "store.slow_applies"};

std::string plain(std::uint64_t v) {
  return std::to_string(v);
}

std::string metric_name(std::string_view name) {
  std::string out = "quorumd_";
  for (const char c : name) out += c == '.' || c == '-' ? '_' : c;
  return out;
}

std::string label(std::string_view name, std::string_view value) {
  std::string out = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') out += '\\';
    if (c >= ' ' && c <= '~')
      out += c;
    else // one byte that is not UTF-8 would make Prometheus refuse the whole page
      append_hex_escape(out += '\\', static_cast<std::uint8_t>(c));
  }
  return out + '"';
}

/// The `of` of a condition is its code, its severity and its subject, with a space after the first two.
std::string condition_labels(std::string_view of) {
  std::string out = "{";
  for (const char* name : {"code", "severity"}) {
    const std::string_view word = of.substr(0, of.find(' '));
    out += label(name, word) + ",";
    of.remove_prefix(std::min(word.size() + 1, of.size()));
  }
  return out + label("subject", of) + "}";
}

std::string labels(std::string_view of, std::string_view le = {}) {
  std::string out = of.empty() ? "" : label("of", of);
  if (!le.empty()) out += (out.empty() ? "le=\"" : ",le=\"") + std::string(le) + "\"";
  return out.empty() ? out : "{" + out + "}";
}

void describe(std::string& out, const std::string& name, std::string_view type, std::string_view of) {
  out += std::format("# HELP {} What quorumd calls {}.\n# TYPE {} {}\n", name, of, name, type);
}

struct shown_as {
  std::string_view suffix;
  std::span<const std::uint64_t> bounds;
  std::string (*number)(std::uint64_t);
};

shown_as form_of(metric_unit u) {
  switch (u) {
  case metric_unit::nanoseconds:
    return {"_seconds", time_bounds, prometheus_seconds};
  case metric_unit::bytes:
    return {"_size_bytes", byte_bounds, plain};
  case metric_unit::count:
    return {"_size", count_bounds, plain};
  }
  return {"", count_bounds, plain};
}

void append(std::string& out, const std::string& name, const shown_as& form, const client::distribution& d) {
  for (const std::uint64_t bound : form.bounds)
    out += std::format("{}_bucket{} {}\n", name, labels(d.of, form.number(bound)), plain(d.values.count_up_to(bound)));
  out += std::format("{}_bucket{} {}\n", name, labels(d.of, "+Inf"), plain(d.values.count()));
  out += std::format("{}_sum{} {}\n", name, labels(d.of), form.number(d.values.sum()));
  out += std::format("{}_count{} {}\n", name, labels(d.of), plain(d.values.count()));
}

void append(std::string& out, const client::reading& r, bool first) {
  const bool grows = std::ranges::contains(growing, r.name);
  const bool time = r.name.ends_with("_ns");
  std::string name = metric_name(time ? r.name.substr(0, r.name.size() - 3) + "_seconds" : r.name);
  if (grows) name += "_total";
  if (first) describe(out, name, grows ? "counter" : "gauge", r.name);
  out += std::format("{}{} {}\n", name, r.name == "condition" ? condition_labels(r.of) : labels(r.of),
                     time ? prometheus_seconds(r.value) : plain(r.value));
}

} // namespace

std::string prometheus_seconds(std::uint64_t ns) {
  return std::format("{:.15g}", static_cast<double>(ns) / 1e9);
}

std::string prometheus_text(const client::metrics_reply& m) {
  std::string out;
  out += std::format(
      "# HELP quorumd_up_seconds Since the node was started.\n# TYPE quorumd_up_seconds gauge\nquorumd_up_seconds {}\n",
      prometheus_seconds(static_cast<std::uint64_t>(m.up.count()) * 1'000'000));
  // Prometheus wants all series of one name together.
  for (std::size_t i = 0; i < m.distributions.size(); ++i) {
    const client::distribution& d = m.distributions[i];
    const auto same = [&](const client::distribution& o) { return o.name == d.name; };
    if (std::any_of(m.distributions.begin(), m.distributions.begin() + static_cast<std::ptrdiff_t>(i), same)) continue;
    const shown_as form = form_of(d.unit);
    const std::string name = metric_name(d.name) + std::string(form.suffix);
    describe(out, name, "histogram", d.name);
    for (const client::distribution& o : m.distributions)
      if (same(o)) append(out, name, form, o);
  }
  for (std::size_t i = 0; i < m.readings.size(); ++i) {
    const auto same = [&](const client::reading& o) { return o.name == m.readings[i].name; };
    if (std::any_of(m.readings.begin(), m.readings.begin() + static_cast<std::ptrdiff_t>(i), same)) continue;
    bool first = true;
    for (const client::reading& o : m.readings) {
      if (!same(o)) continue;
      append(out, o, first);
      first = false;
    }
  }
  return out;
}

} // namespace quorumd::api
