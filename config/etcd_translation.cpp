#include "config/etcd_translation.hpp"

#include "config/etcd_words.hpp"
#include "config/table.hpp"
#include "config/values.hpp"
#include "consensus/types/number.hpp"

#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <format>

namespace quorumd::config {
namespace {

template <class T>
std::string in_one_line(const T& value) {
  YAML::Emitter line;
  line << YAML::Flow << value;
  return line.c_str();
}

/// Go also reads `0x10` and `1_000`. Helm writes large numbers as `8.589934592e+09`, which etcd takes from its file.
std::optional<std::uint64_t> go_number(std::string text) {
  std::erase(text, '_');
  if (const auto decimal = parse_number(text)) return decimal;
  if (text.starts_with("0x") || text.starts_with("0X")) return parse_number(text.substr(2), 16);
  double n = 0;
  const bool is_whole = absl::SimpleAtod(text, &n) && n >= 0 && n < 2e19 && std::floor(n) == n;
  return is_whole ? std::optional(static_cast<std::uint64_t>(std::min(n, 1e19))) : std::nullopt;
}

} // namespace

void translation::set(const std::string& key, const std::string& flag, const std::string& value) {
  if (!value.empty()) keys_[key] = {in_one_line(value), flag};
}

void translation::set_list(const std::string& key, const std::string& flag, const std::vector<std::string>& items) {
  if (!items.empty()) keys_[key] = {in_one_line(items), flag};
}

void translation::set_map(const std::string& key, const std::string& flag,
                          const std::map<std::string, std::string>& items) {
  if (!items.empty()) keys_[key] = {in_one_line(items), flag};
}

void translation::copy_number(const char* key, const char* flag, std::uint64_t low, std::uint64_t high,
                              const char* unit) {
  if (const std::uint64_t n = number(flag); n != 0) set(key, flag, std::to_string(within(flag, n, low, high)) + unit);
}

std::vector<std::string> translation::list(const char* flag) const {
  const std::string text = flags.text(flag);
  const auto parts = parts_of(text, ',');
  return {parts.begin(), parts.end()};
}

std::uint64_t translation::number(const char* flag, std::uint64_t otherwise) {
  const auto n = flags.has(flag) ? go_number(flags.text(flag)) : otherwise;
  if (!n) wrong(flag, std::format("expected a whole number, got {}", in_quotes(flags.text(flag))));
  return n.value_or(otherwise);
}

std::uint64_t translation::milliseconds_in(const char* flag, const std::string& text) {
  if (const auto own = parse_duration(text)) return static_cast<std::uint64_t>(own->count());
  absl::Duration d;
  if (absl::ParseDuration(absl::StrReplaceAll(text, {{"µ", "u"}}), &d) && d >= absl::ZeroDuration())
    return static_cast<std::uint64_t>(absl::ToInt64Milliseconds(absl::Ceil(d, absl::Milliseconds(1))));
  wrong(flag, std::format("expected a duration such as 30s or 1h, got {}", in_quotes(text)));
  return 0;
}

std::uint64_t translation::within(const char* flag, std::uint64_t n, std::uint64_t low, std::uint64_t high,
                                  const char* unit) {
  const std::uint64_t fits = std::clamp(n, low, high);
  if (fits != n) note(flag, std::format("quorumd uses {}{}, the nearest value within its limits", fits, unit));
  return fits;
}

std::vector<url> translation::urls_in(const char* flag, std::string_view text) {
  std::vector<url> all;
  for (const std::string_view part : parts_of(text, ',')) {
    if (const auto u = parse_url(part))
      all.push_back(*u);
    else
      wrong(flag, u.error().what);
  }
  return all;
}

std::vector<url> translation::urls(const char* flag, std::uint16_t default_port) {
  std::vector<url> all = urls_in(flag, flags.text(flag));
  if (all.empty() && default_port != 0) all.push_back({{"localhost", default_port}});
  return all;
}

result<translated_flags> translation::finish(environment env, std::uint64_t container_bytes) {
  // Several parts read the same flag.
  for (auto m = found_.begin(); m != found_.end();) m = std::find(found_.begin(), m, *m) != m ? found_.erase(m) : m + 1;
  if (!found_.empty()) return mistakes(std::move(found_));
  std::vector<std::string> flag_of_line{""};
  std::string_view section;
  for (const key_spec& key : table()) {
    const auto given = keys_.find(std::string(key.path));
    if (given == keys_.end()) continue;
    const auto& [text, flag] = given->second;
    if (std::exchange(section, key.section()) != key.section()) {
      out_.yaml.append(section).append(":\n");
      flag_of_line.push_back(flag);
    }
    out_.yaml.append("  ").append(key.leaf()).append(": ").append(text).append("\n");
    flag_of_line.push_back(flag);
  }
  auto parsed = parse(out_.yaml, "", {}, env, container_bytes);
  if (!parsed) {
    std::vector<mistake> all = parsed.error().list();
    for (mistake& m : all) {
      if (m.line == 0 || m.line >= flag_of_line.size()) continue;
      const std::size_t after_key = m.what.find(": expected");
      const std::string what = after_key == std::string::npos ? m.what : m.what.substr(after_key + 2);
      m = {"--" + flag_of_line[m.line], 0, 0, in_etcd_words(what)};
    }
    return mistakes(std::move(all));
  }
  out_.settings = std::move(*parsed);
  return std::move(out_);
}

} // namespace quorumd::config
