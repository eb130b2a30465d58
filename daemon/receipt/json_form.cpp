#include "daemon/receipt/json_form.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <vector>

namespace quorumd::receipt {
namespace {

/// Each level of nested transactions takes three.
constexpr std::size_t depth_max = 64;
/// Each takes memory. The largest reply has a quarter as many.
constexpr std::size_t values_max = 500'000;

void append_canonical(std::string& out, const boost::json::value& v) {
  if (const boost::json::array* const list = v.if_array()) {
    out += '[';
    for (const boost::json::value& item : *list) append_canonical(&item == list->begin() ? out : out += ',', item);
    out += ']';
  } else if (const boost::json::object* const members = v.if_object()) {
    std::vector<const boost::json::key_value_pair*> sorted;
    for (const boost::json::key_value_pair& m : *members) sorted.push_back(&m);
    std::ranges::sort(sorted, {}, [](const boost::json::key_value_pair* m) { return std::string_view(m->key()); });
    out += '{';
    for (const boost::json::key_value_pair* const m : sorted) {
      if (m != sorted.front()) out += ',';
      out += boost::json::serialize(m->key()) + ':';
      append_canonical(out, m->value());
    }
    out += '}';
  } else {
    out += boost::json::serialize(v);
  }
}

/// Counts these characters outside of strings.
std::size_t count_marks(std::string_view json, std::string_view marks) {
  std::size_t count = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '\\')
      ++at;
    else if (json[at] == '"')
      is_in_string = !is_in_string;
    else if (!is_in_string && marks.contains(json[at]))
      ++count;
  }
  return count;
}

std::size_t names_in(const boost::json::value& v) {
  std::size_t count = 0;
  if (const boost::json::array* const list = v.if_array())
    for (const boost::json::value& item : *list) count += names_in(item);
  if (const boost::json::object* const members = v.if_object())
    for (const boost::json::key_value_pair& m : *members) count += 1 + names_in(m.value());
  return count;
}

} // namespace

std::string canonical_json(const boost::json::value& v) {
  std::string out;
  append_canonical(out, v);
  return out;
}

std::optional<boost::json::value> parse_json(std::string_view text) {
  if (count_marks(text, ",[{") > values_max) return std::nullopt;
  boost::json::parse_options options;
  options.max_depth = depth_max;
  boost::system::error_code failed;
  boost::json::value v = boost::json::parse(text, failed, {}, options);
  if (failed || names_in(v) != count_marks(text, ":")) return std::nullopt;
  return v;
}

} // namespace quorumd::receipt
