#include "wire/http1/target.hpp"

#include <boost/beast/core/string.hpp>

#include <algorithm>
#include <cstddef>

namespace quorumd::http1 {

request_target target_of(std::string_view text) {
  request_target t;
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!boost::beast::iequals({text.data(), std::min(text.size(), scheme.size())}, {scheme.data(), scheme.size()}))
      continue;
    const std::size_t end = std::min(text.find_first_of("/?", scheme.size()), text.size());
    if (end == scheme.size()) break; // the address has no host
    t.host = text.substr(scheme.size(), end - scheme.size());
    text.remove_prefix(end);
    if (!text.starts_with('/')) t.path = "/";
    break;
  }
  const std::size_t end = std::min(text.find('?'), text.size());
  if (t.path.empty()) t.path = text.substr(0, end);
  t.query = text.substr(std::min(end + 1, text.size()));
  return t;
}

bool has_parameter(std::string_view query, std::string_view pair) {
  while (!query.empty()) {
    const std::size_t end = std::min(query.find('&'), query.size());
    if (query.substr(0, end) == pair) return true;
    query.remove_prefix(std::min(end + 1, query.size()));
  }
  return false;
}

std::optional<std::string_view> parameter_of(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const std::size_t end = std::min(query.find('&'), query.size());
    const std::string_view pair = query.substr(0, end);
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('=')) return pair.substr(name.size() + 1);
    query.remove_prefix(std::min(end + 1, query.size()));
  }
  return std::nullopt;
}

} // namespace quorumd::http1
