#include "daemon/server/charter_file.hpp"

#include "config/values.hpp"
#include "config/yaml_tree.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::daemon {
namespace {

class charter_reader {
 public:
  charter_reader(std::string_view text, const std::string& source)
      : root_(config::read_yaml(text, source, found_))
      , file_{source} {}

  config::result<ledger::charter> whole() {
    if (!has_root({"name", "serial", "first", "backup", "level", "members", "weights", "settings"}))
      return config::mistakes(found_);
    if (const config::yaml_node* n = required(*root_, "name")) charter_.name = name_in(*n, n->text);
    read(*root_, "serial", charter_.serial, count_in, "a number");
    read(*root_, "first", charter_.first, hash_in, "64 hexadecimal digits");
    read(*root_, "backup", charter_.backup, hash_in, "64 hexadecimal digits");
    std::uint64_t level = ledger::first_level; // a file has the same hash in every version
    read(*root_, "level", level, count_in, "a number");
    charter_.level = static_cast<std::uint16_t>(std::min<std::uint64_t>(level, UINT16_MAX));
    read_members();
    charter_.weights = {std::vector<std::uint32_t>(charter_.members.size(), 1)};
    if (const config::yaml_node* n = child(*root_, "weights")) read_weights(*n);
    if (const config::yaml_node* n = child(*root_, "settings")) read_settings(*n);
    if (auto no = found_.empty() ? ledger::objection_to(charter_) : std::nullopt)
      found_.push_back(config::mistake_at(file_, std::move(no->text)));
    if (!found_.empty()) return config::mistakes(found_);
    return charter_;
  }

  config::result<std::vector<ledger::charter_member>> members_alone() {
    if (has_root({"members"})) read_members();
    if (!found_.empty()) return config::mistakes(found_);
    return charter_.members;
  }

 private:
  static const config::yaml_node* child(const config::yaml_node& map, std::string_view key) {
    const auto found = std::ranges::find(map.children, key, &config::yaml_node::key);
    return found == map.children.end() ? nullptr : &*found;
  }

  static std::optional<std::uint64_t> count_in(std::string_view text) { return parse_number(text); }

  static std::optional<hotstuff::digest> hash_in(std::string_view text) {
    hotstuff::digest d{};
    return decode_hex(text, d) ? std::optional(d) : std::nullopt;
  }

  bool expect(bool holds, const config::yaml_node& n, const std::string& what) {
    if (!holds && !n.refused)
      found_.push_back(
          config::mistake_at(n.at.source.empty() ? file_ : n.at,
                             std::format("{}expected {}, got {}", n.key.empty() ? "" : config::in_quotes(n.key) + ": ",
                                         what, n.described())));
    return holds;
  }

  /// A misspelt key must not fall back to its default unnoticed.
  bool is_map(const config::yaml_node& n, const std::vector<std::string_view>& keys) {
    std::string all;
    for (const std::string_view key : keys) all.append(all.empty() ? "" : ", ").append(key);
    if (!expect(n.is == config::yaml_node::kind::map, n, std::format("a mapping with {}", all))) return false;
    for (const config::yaml_node& c : n.children)
      if (std::ranges::count(keys, c.key) == 0)
        found_.push_back(
            config::mistake_at(c.key_at, std::format("expected one of {}, got {}", all, config::in_quotes(c.key))));
    return true;
  }

  bool has_root(const std::vector<std::string_view>& keys) { return root_ && is_map(*root_, keys); }

  const config::yaml_node* required(const config::yaml_node& map, std::string_view key) {
    const config::yaml_node* const n = child(map, key);
    if (n == nullptr)
      found_.push_back(config::mistake_at(map.at, std::format("expected {}, got nothing: it is required", key)));
    return n;
  }

  template <class T, class Parse>
  void read(const config::yaml_node& map, std::string_view key, T& to, Parse parse, const char* expected) {
    const config::yaml_node* const n = child(map, key);
    const auto value = n != nullptr && n->is == config::yaml_node::kind::scalar ? parse(n->text) : std::nullopt;
    if (n != nullptr && expect(value.has_value(), *n, expected)) to = *value;
  }

  std::string name_in(const config::yaml_node& n, const std::string& text) {
    if (!config::valid_name(text))
      found_.push_back(
          config::mistake_at(n.key_at, std::format("expected a name of letters, digits, `.`, `_` and `-`, got {}",
                                                   config::in_quotes(text))));
    return text;
  }

  void read_members() {
    const config::yaml_node* const all = required(*root_, "members");
    if (all == nullptr || !expect(all->is == config::yaml_node::kind::map, *all, "a mapping from names to members"))
      return;
    for (const config::yaml_node& n : all->children) {
      ledger::charter_member& m = charter_.members.emplace_back();
      m.name = name_in(n, n.key);
      if (!is_map(n, {"key", "peer", "writes", "quota_bytes"})) continue;
      read(n, "quota_bytes", m.quota_bytes, config::parse_size, "a size, such as 256MiB");
      if (required(n, "key") != nullptr) read(n, "key", m.key, hash_in, "64 hexadecimal digits");
      const auto dialable = [](std::string_view text) {
        const auto at = config::parse_address(text);
        return at && !at->wildcard() ? std::optional(at->text()) : std::nullopt;
      };
      if (required(n, "peer") != nullptr)
        read(n, "peer", m.address, dialable, "HOST:PORT that the other members can dial");
      const config::yaml_node* const writes = required(n, "writes");
      if (writes == nullptr ||
          !expect(writes->is == config::yaml_node::kind::list, *writes, "a list of prefixes, such as [\"acme/\"]"))
        continue;
      const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
      for (const config::yaml_node& p : writes->children)
        if (expect(p.is == config::yaml_node::kind::scalar && std::ranges::none_of(p.text, is_control), p,
                   "a prefix without control characters"))
          m.prefixes.push_back(p.text);
    }
  }

  void read_weights(const config::yaml_node& n) {
    if (!is_map(n, {"period", "rows"})) return;
    std::chrono::milliseconds period{0};
    read(n, "period", period, config::parse_duration, "a duration, such as 6h");
    charter_.period_ms = static_cast<std::uint64_t>(period.count());
    const config::yaml_node* const rows = required(n, "rows");
    if (rows == nullptr || !expect(rows->is == config::yaml_node::kind::list, *rows, "a list of rows")) return;
    std::vector<std::string_view> names;
    for (const ledger::charter_member& m : charter_.members) names.push_back(m.name);
    charter_.weights.clear();
    for (const config::yaml_node& row : rows->children) {
      if (!is_map(row, names)) continue;
      std::vector<std::uint32_t>& weights = charter_.weights.emplace_back();
      for (const std::string_view name : names) {
        std::uint64_t weight = 0;
        if (required(row, name) != nullptr) read(row, name, weight, count_in, "a whole number");
        weights.push_back(static_cast<std::uint32_t>(std::min<std::uint64_t>(weight, UINT32_MAX)));
      }
    }
  }

  void read_settings(const config::yaml_node& n) {
    if (!is_map(n, {"quota_bytes", "history_bytes_max", "keep_revisions", "snapshot_every_bytes"})) return;
    const char* const size = "a size, such as 256MiB";
    read(n, "quota_bytes", charter_.settings.quota_bytes, config::parse_size, size);
    read(n, "history_bytes_max", charter_.settings.history_bytes_max, config::parse_size, size);
    read(n, "keep_revisions", charter_.settings.keep_revisions, count_in, "a number");
    read(n, "snapshot_every_bytes", charter_.snapshot_every_bytes, config::parse_size, size);
  }

  std::vector<config::mistake> found_;
  const std::optional<config::yaml_node> root_;
  const config::origin file_;
  ledger::charter charter_;
};

std::string yaml_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) (c == '"' || c == '\\' ? out += '\\' : out) += c;
  return out + '"';
}

/// YAML reads these names as no value.
std::string yaml_name(const std::string& name) {
  return name == "null" || name == "Null" || name == "NULL" ? yaml_string(name) : name;
}

} // namespace

config::result<ledger::charter> parse_charter(std::string_view text, const std::string& source) {
  return charter_reader(text, source).whole();
}

config::result<ledger::charter> load_charter(const std::filesystem::path& file) {
  const config::result<std::string> text = config::read_text(file);
  if (!text) return text.error();
  return parse_charter(*text, file.string());
}

config::result<std::vector<ledger::charter_member>> parse_charter_members(std::string_view text,
                                                                          const std::string& source) {
  return charter_reader(text, source).members_alone();
}

std::string charter_members_text(std::span<const ledger::charter_member> all) {
  std::string out = "members:\n";
  for (const ledger::charter_member& m : all) {
    std::string prefixes;
    for (const std::string& p : m.prefixes) prefixes += (prefixes.empty() ? "" : ", ") + yaml_string(p);
    out += std::format("  {}:\n    key: {}\n    peer: {}\n    writes: [{}]\n", yaml_name(m.name), hex_of_bytes(m.key),
                       yaml_string(m.address), prefixes);
    if (m.quota_bytes != 0) out += std::format("    quota_bytes: {}\n", config::format_size(m.quota_bytes));
  }
  return out;
}

std::string charter_text(const ledger::charter& c) {
  std::string out = std::format("name: {}\nserial: {}\n", yaml_name(c.name), c.serial);
  if (c.first != hotstuff::digest()) out += std::format("first: {}\n", hex_of_bytes(c.first));
  if (c.backup != hotstuff::digest()) out += std::format("backup: {}\n", hex_of_bytes(c.backup));
  out += std::format("level: {}\n{}weights:\n", c.level, charter_members_text(c.members));
  if (c.period_ms != 0)
    out += std::format("  period: {}\n", config::format_duration(std::chrono::milliseconds(c.period_ms)));
  out += "  rows:\n";
  for (const std::vector<std::uint32_t>& row : c.weights) {
    for (std::size_t at = 0; at < row.size(); ++at)
      out += std::format("{}{}: {}", at == 0 ? "    - {" : ", ", yaml_name(c.members[at].name), row[at]);
    out += "}\n";
  }
  return std::format(
      "{}settings:\n  quota_bytes: {}\n  history_bytes_max: {}\n  keep_revisions: {}\n  snapshot_every_bytes: {}\n",
      out, config::format_size(c.settings.quota_bytes), config::format_size(c.settings.history_bytes_max),
      c.settings.keep_revisions, config::format_size(c.snapshot_every_bytes));
}

} // namespace quorumd::daemon
