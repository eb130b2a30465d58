#include "config/keys.hpp"

#include "config/table.hpp"

#include <utility>

namespace quorumd::config {

namespace {

std::string default_of(const key_spec& key) {
  if (key.required()) return "";
  return key.default_is.empty() ? value_text(key.value, settings{}) : std::string(key.default_is);
}

} // namespace

const std::vector<key_description>& describe_keys() {
  static const std::vector<key_description> all = [] {
    std::vector<key_description> out;
    for (const key_spec& key : table())
      out.push_back({std::string(key.path), type_name(key.value), default_of(key), range_text(key.value),
                     std::string(key.meaning), key.required()});
    return out;
  }();
  return all;
}

std::vector<key_change> changed_keys(const settings& before, const settings& after) {
  std::vector<key_change> out;
  for (const key_spec& key : table()) {
    std::string was = value_text(key.value, before);
    std::string is = value_text(key.value, after);
    if (was != is) out.push_back({std::string(key.path), std::move(was), std::move(is)});
  }
  return out;
}

} // namespace quorumd::config
