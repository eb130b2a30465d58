#include "daemon/server/invited_files.hpp"

#include "wire/tls/pem.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <string_view>

namespace quorumd::daemon {
namespace {

using config::tls_use;

constexpr const char* terms_file = "tls-terms";
constexpr const char* authority_file = "tls-ca.crt";
constexpr const char* certificate_file = "tls-member.crt";
constexpr const char* key_file = "tls-member.key";

struct terms_line {
  const char* key;
  tls_use tls_terms::* value;
};
constexpr std::array<terms_line, 3> all_terms{{{"tls.members", &tls_terms::members},
                                               {"tls.clients", &tls_terms::clients},
                                               {"tls.client_certs", &tls_terms::client_certs}}};

std::string line_of(const terms_line& t, tls_use use) {
  return std::string(t.key) + "=" + std::array{"off", "optional", "required"}.at(static_cast<std::size_t>(use));
}

/// Takes the term's line from the front of the text.
bool take_line(std::string_view& text, const terms_line& t, tls_terms& into) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  for (const tls_use use : {tls_use::off, tls_use::optional, tls_use::required}) {
    into.*t.value = use;
    if (line == line_of(t, use)) return true;
  }
  return false;
}

} // namespace

bool invited_files::has(const char* name) const {
  std::error_code ignored; // the node cannot open a directory that cannot be searched
  return std::filesystem::exists(std::filesystem::symlink_status(folder_ / name, ignored));
}

bool invited_files::exist() const {
  return has(terms_file) || has(authority_file) || has(certificate_file) || has(key_file);
}

bool invited_files::are_complete() const {
  return has(terms_file) && has(certificate_file);
}

std::string invited_files::keep(const tls_terms& terms) const {
  std::string text;
  for (const terms_line& t : all_terms) text += line_of(t, terms.*t.value) + "\n";
  return tls::write_file(folder_ / terms_file, text, false);
}

tls::loaded<tls_terms> invited_files::terms() const {
  const std::string path = folder_ / terms_file;
  if (!has(terms_file))
    return tls::refusal(std::format(
        "{} has the certificate of an invited member, but no {}, so this node does not know which ports need TLS. "
        "Start it once with its token, which need not be valid any more. Or give its configuration a section tls that "
        "names the files tls-*, and sets members, clients and client_certs",
        folder_.string(), terms_file));
  std::string text;
  if (std::string wrong = tls::read_file(path, text); !wrong.empty()) return tls::refusal(std::move(wrong));
  tls_terms read;
  std::string_view rest = text;
  for (const terms_line& t : all_terms)
    if (!take_line(rest, t, read))
      return tls::refusal(std::format("{}: expected the line {}=off, =optional or =required", path, t.key));
  if (!rest.empty()) return tls::refusal(std::format("{}: expected three lines, and found more", path));
  return read;
}

std::vector<std::string> invited_files::settings(const tls_terms& terms) const {
  std::vector<std::string> all{"tls.ca=" + (folder_ / authority_file).string(),
                               "tls.cert=" + (folder_ / certificate_file).string(),
                               "tls.key=" + (folder_ / key_file).string()};
  for (const terms_line& t : all_terms) all.push_back(line_of(t, terms.*t.value));
  return all;
}

std::vector<std::string> invited_files::modes(const tls_terms& terms, const config::tls_settings& configured) {
  const tls_terms own{configured.members, configured.clients, configured.client_certs};
  std::vector<std::string> all;
  for (const terms_line& t : all_terms)
    if (own.*t.value == tls_use::off) all.push_back(line_of(t, terms.*t.value));
  return all;
}

} // namespace quorumd::daemon
