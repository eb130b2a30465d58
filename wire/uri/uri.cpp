#include "wire/uri/uri.hpp"

#include <boost/url/encode.hpp>
#include <boost/url/grammar/alnum_chars.hpp>
#include <boost/url/grammar/ci_string.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/parse_query.hpp>

#include <algorithm>

// Boost.URL's grammar is strict. So it gets a text in which all but the delimiters are encoded, and decoding a part
// restores the original.
namespace quorumd::uri {

namespace urls = boost::urls;

std::optional<parts> parse(std::string_view text) {
  const std::string_view scheme = text.substr(0, text.find(':'));
  if (!text.substr(scheme.size()).starts_with(":/")) return std::nullopt;
  const std::string strict = std::string(scheme) + ':' + encoded(text.substr(scheme.size() + 1), "/");
  const auto url = urls::parse_uri(strict);
  if (!url) return std::nullopt;
  const std::size_t path_at = text.size() - url->encoded_path().decoded_size();
  const std::size_t authority_bytes = url->encoded_host().decoded_size();
  return parts{scheme, text.substr(path_at - authority_bytes, authority_bytes), text.substr(path_at)};
}

request_target target_of(std::string_view text) {
  const std::string_view front = text.substr(0, text.find('?'));
  const std::string_view query = text.substr(std::min(front.size() + 1, text.size()));
  const auto url = front.starts_with('/') ? std::nullopt : parse(front);
  const auto has_scheme = [&](const char* name) { return urls::grammar::ci_is_equal(url->scheme, name); };
  if (!url || url->authority.empty() || !(has_scheme("http") || has_scheme("https")))
    return {.path = front, .query = query};
  return {.host = url->authority, .path = url->path.empty() ? "/" : url->path, .query = query};
}

std::vector<std::string> values_of(std::string_view query, std::string_view name) {
  const std::string strict = encoded(query, "&=");
  const urls::params_encoded_view all = urls::parse_query(strict).value();
  std::vector<std::string> values;
  for (const auto& parameter : all)
    if (parameter.key.decode() == name) values.push_back(parameter.value.decode());
  return values;
}

std::string encoded(std::string_view bytes, std::string_view plain) {
  return urls::encode(bytes, [plain](char c) { return urls::grammar::alnum_chars(c) || plain.contains(c); });
}

std::optional<std::string> decoded(std::string_view text) {
  const auto checked = urls::make_pct_string_view(text);
  if (!checked) return std::nullopt;
  return checked->decode();
}

std::string decoded_where_valid(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto escaped = text.starts_with('%') ? decoded(text.substr(0, 3)) : std::nullopt;
    out += escaped ? escaped->front() : text.front();
    text.remove_prefix(escaped ? 3 : 1);
  }
  return out;
}

} // namespace quorumd::uri
