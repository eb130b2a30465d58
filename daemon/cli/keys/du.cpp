
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"

#include <algorithm>
#include <format>
#include <map>

namespace quorumd::cli {

namespace {

void add_folder(kv::folder_usage& sum, const kv::folder_usage& part) {
  sum.keys += part.keys;
  sum.bytes += part.bytes;
  sum.versions += part.versions;
  sum.history_bytes += part.history_bytes;
  sum.saved_bytes += part.saved_bytes;
}

std::uint64_t memory_bytes_of(const kv::folder_usage& f) {
  return kv::less_saved(f.bytes + f.history_bytes, f.saved_bytes);
}

std::string usage_json(std::span<const kv::folder_usage> rows, const kv::folder_usage& total) {
  json_writer w;
  const auto begin = [&w](const kv::folder_usage& f) -> json_writer& {
    w.begin_object().bytes("prefix", f.prefix).number("keys", f.keys).number("bytes", f.bytes);
    return w.number("versions", f.versions)
        .number("history_bytes", f.history_bytes)
        .number("memory_bytes", memory_bytes_of(f));
  };
  begin(total).key("folders").begin_array();
  for (const kv::folder_usage& f : rows) begin(f).end_object();
  return w.end_array().end_object().line();
}

/// Scripts rely on the usual columns.
std::string usage_table(std::span<const kv::folder_usage> rows, const kv::folder_usage& total, bool with_memory) {
  std::vector<std::vector<std::string>> cells{{"KEYS", "SIZE", "VERSIONS", "HISTORY", "MEMORY", "PREFIX"}};
  const auto add = [&cells](const kv::folder_usage& f, const std::string& name) {
    cells.push_back({grouped(f.keys), size_text(static_cast<double>(f.bytes)), grouped(f.versions),
                     size_text(static_cast<double>(f.history_bytes)),
                     size_text(static_cast<double>(memory_bytes_of(f))), name});
  };
  for (const kv::folder_usage& f : rows) add(f, f.prefix.empty() ? "(other keys)" : escaped_text(f.prefix));
  add(total, "(total)");
  if (!with_memory)
    for (std::vector<std::string>& line : cells) line.erase(line.end() - 2);
  return in_columns(cells);
}

coro::task<int> show_usage(command_context* s, const invocation* in) {
  kv::folder_usage total{in->argument_count() == 0 ? "" : in->argument(0)};
  const std::string& prefix = total.prefix;
  const auto own_depth =
      static_cast<std::uint64_t>(std::ranges::count(prefix, '/')) - (prefix.starts_with('/') ? 1 : 0);
  const auto depth = static_cast<std::uint16_t>(std::min<std::uint64_t>(own_depth, INT16_MAX) +
                                                std::min<std::uint64_t>(in->count("depth", 1), INT16_MAX));
  const std::string end = kv::prefix_end(prefix);
  std::map<std::string, kv::folder_usage> sums;
  for (std::string from = std::max(prefix, std::string(1, '\0')); !from.empty();) {
    client::client_body body = client::range_read{
        .request = {.key = from, .range_end = end, .kind = kv::range_kind::usage, .folder_depth = depth},
        .serializable = in->has("stale")};
    const client::call_result answer = co_await s->call(std::move(body));
    const auto* const page = body_of<kv::range_reply>(answer);
    if (page == nullptr || !page->usage) co_return complain(failure_of(*s, answer));
    for (const kv::folder_usage& f : *page->usage) {
      add_folder(sums[std::max(f.prefix, prefix)], f);
      add_folder(total, f);
    }
    from = page->more ? page->kvs.front().key : "";
  }
  std::vector<kv::folder_usage> rows;
  for (const auto& [name, sum] : sums) rows.emplace_back(sum).prefix = name;
  std::ranges::stable_sort(rows, std::greater(), [](const kv::folder_usage& f) { return f.bytes + f.history_bytes; });
  rows.resize(std::min<std::uint64_t>(rows.size(), in->count("limit", UINT64_MAX)));
  const int code = print(s->json ? usage_json(rows, total) : usage_table(rows, total, in->has("memory")));
  if (!s->json && !in->has("memory") && memory_bytes_of(total) < (total.bytes + total.history_bytes) / 10 * 9)
    remark(std::format(
        "Similar values are stored once, so all this takes {} of memory. --memory shows that for each prefix",
        size_text(static_cast<double>(memory_bytes_of(total)))));
  co_return code;
}

int run_du(const invocation& in) {
  return run_client(in, [&in](command_context& s) { return show_usage(&s, &in); });
}

} // namespace

command_spec du_command() {
  return {
      .name = "du",
      .summary = "show keys, size and history by prefix",
      .arguments = {{.name = "PREFIX", .optional = true, .names = name_kind::key}},
      .options = {{"depth", "1", option_kind::count, "levels of folders below PREFIX"},
                  {"limit", "N", option_kind::positive, "show only the N largest"},
                  {"memory", "", option_kind::flag, "add the column MEMORY"},
                  {"stale", "", option_kind::flag, "read the asked node's own state, which may lag"}},
      .details =
          "Slashes separate folders. Each key counts in one row, and the largest row comes first. SIZE and\n"
          "HISTORY are what the quota counts; a compaction frees HISTORY. MEMORY is what both take in the member\n"
          "that answers, which stores similar values once. It needs the right to read the prefix. MEMORY also needs\n"
          "the role quorumd:monitor, and is the sum of both otherwise. Writes continue meanwhile, so the figures are\n"
          "not those of one revision.",
      .examples = {"quorumd du", "quorumd du /registry/ --depth 2 --limit 10"},
      .run = run_du};
}

} // namespace quorumd::cli
