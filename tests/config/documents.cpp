#include "tests/config/documents.hpp"

#include "config/etcd_flags.hpp"
#include "config/keys.hpp"
#include "config/table.hpp"

#include <cstddef>
#include <sstream>
#include <string_view>
#include <variant>

namespace quorumd::config {
namespace {

constexpr std::size_t comment_width = 110;

/// Formats a text as comment lines of at most comment_width.
std::string comment(std::string_view indent, std::string_view text) {
  std::string out;
  std::string line(indent);
  line += '#';
  while (!text.empty()) {
    const std::size_t space = text.find(' ');
    const std::string_view word = text.substr(0, space);
    if (line.size() + 1 + word.size() > comment_width) {
      out.append(line).append("\n");
      line.assign(indent).append("#");
    }
    line.append(" ").append(word);
    text.remove_prefix(space == std::string_view::npos ? text.size() : space + 1);
  }
  return out.append(line).append("\n");
}

std::string example_entry(const key_spec& key) {
  std::string text(key.meaning);
  text += '.';
  if (key.required()) text += " Required.";
  if (!key.default_is.empty()) text.append(" Default: ").append(key.default_is).append(".");
  if (const std::string range = range_text(key.value); !range.empty()) text.append(" (").append(range).append(")");
  std::string out = comment("  ", text);
  if (std::holds_alternative<members_value>(key.value))
    return out + "  members:\n    n1: 127.0.0.1:2380\n    # n2: node2.example:2380\n    # n3: node3.example:2380\n";
  // A default that the file repeats would outlive a later version's better one.
  out.append(key.required() ? "  " : "  # ").append(key.leaf()).append(": ");
  if (key.required()) return out.append(key.example).append("\n");
  if (!key.default_is.empty()) return out.append(key.sample).append("\n");
  return out.append(value_text(key.value, settings{})).append("\n");
}

} // namespace

std::string keys_markdown() {
  std::string out = "| key | default | range | meaning |\n| --- | --- | --- | --- |\n";
  for (const key_description& key : describe_keys()) {
    const bool in_words = find_key(key.path)->default_is.size() > 0;
    out.append("| `").append(key.path).append("` | ");
    if (key.required)
      out.append("required");
    else if (in_words)
      out.append(key.default_text);
    else
      out.append("`").append(key.default_text).append("`");
    out.append(" | ").append(key.range.empty() ? key.type : key.range).append(" | ").append(key.meaning).append(" |\n");
  }
  return out;
}

std::string example_yaml() {
  std::string out =
      "# quorumd's configuration. Unchanged, it runs a cluster of one on loopback. Keys that are not required\n"
      "# are comments that show their defaults. Durations are written 50ms, 2s, 1m, 1h; sizes 512B, 64KiB, 64MiB, "
      "1GiB;\n"
      "# addresses HOST:PORT, with IPv6 \"[::1]:2379\" in quotes. Check a file with: quorumd check-config FILE\n"
      "# Each key can be overridden: quorumd serve --config FILE --set raft.heartbeat=100ms, or with an\n"
      "# environment variable, QUORUMD_RAFT_HEARTBEAT=100ms\n"
      "# A memory limit lowers the defaults of some sizes.\n";
  std::string_view section;
  for (const key_spec& key : table()) {
    if (key.section() != section) {
      section = key.section();
      out.append("\n").append(comment("", std::string(section_meaning(section)) + "."));
      out.append(section).append(":\n");
    }
    out.append(example_entry(key));
  }
  return out;
}

std::string etcd_flags_markdown() {
  std::string out = "| flag | is | effect or reason |\n| --- | --- | --- |\n";
  std::istringstream help(etcd_flags_help());
  for (std::string line; std::getline(help >> std::ws, line);) {
    if (line.starts_with("--"))
      out.append(out.ends_with('\n') ? "| `" : ", `").append(line).append("`");
    else // `TREATMENT: TEXT` follows the flags of a row
      out.append(" | ").append(line.replace(line.find(": "), 2, " | ")).append(" |\n");
  }
  return out;
}

} // namespace quorumd::config
