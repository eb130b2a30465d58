#include "daemon/archive/stores/aws_settings.hpp"

#include "coro/text_file.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <algorithm>
#include <format>
#include <unistd.h>

namespace quorumd::archive {

namespace {

/// AWS's SDK for Go removes one pair of quotes, so files that work with Terraform or Velero may have them.
std::string without_quotes(const std::string& value) {
  const bool is_quoted =
      (value.starts_with('"') || value.starts_with('\'')) && value.size() >= 2 && value.back() == value.front();
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

/// The same SDK ends a value at a `#` or `;` after a blank. The quotes before such a comment would stay otherwise.
/// `written` is the text after the `=`, with its blanks.
std::string without_comment(const std::string& written) {
  const std::size_t begin = written.find_first_not_of(" \t");
  if (begin == std::string::npos) return {};
  const bool has_quote = written[begin] == '"' || written[begin] == '\'';
  std::size_t at = written.find_first_of("#;", has_quote ? written.find(written[begin], begin + 1) : begin);
  while (at != std::string::npos && (at == 0 || !absl::ascii_isblank(static_cast<unsigned char>(written[at - 1]))))
    at = written.find_first_of("#;", at + 1);
  return std::string(absl::StripAsciiWhitespace(written.substr(0, at)));
}

/// Reads `[NAME]` or `[profile NAME]`.
std::string profile_of_section(const std::string& line) {
  const std::string inner(absl::StripAsciiWhitespace(line.substr(1, line.find(']') - 1)));
  return without_quotes(std::string(absl::StripAsciiWhitespace(absl::StripPrefix(inner, "profile "))));
}

} // namespace

result<aws_settings> aws_settings::read() {
  aws_settings s;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::pair<std::string, std::string> one = absl::StrSplit(*each, absl::MaxSplits('=', 1));
    s.variables.emplace(one.first, absl::StripAsciiWhitespace(one.second));
  }
  const std::string folder = s.variable("HOME") + "/.aws/";
  for (const std::string& path : {first_given({s.variable("AWS_CONFIG_FILE"), folder + "config"}),
                                  first_given({s.variable("AWS_SHARED_CREDENTIALS_FILE"), folder + "credentials"})}) {
    const auto text = coro::read_text_file(path, std::size_t{1} << 20);
    if (text)
      s.add_profile(*text, first_given({s.variable("AWS_PROFILE"), "default"}));
    else if (text.error().category() == coro::text_category())
      return misused(std::format("cannot read the AWS profiles in {}: {}", path, text.error().message()));
  }
  return s;
}

void aws_settings::add_profile(const std::string& text, const std::string& name) {
  for (bool is_chosen = false; const auto whole : absl::StrSplit(text, '\n')) {
    const std::string line(absl::StripAsciiWhitespace(whole));
    if (line.starts_with('[')) is_chosen = profile_of_section(line) == name;
    has_profile |= is_chosen;
    const std::size_t at = line.find('=');
    if (!is_chosen || at == std::string::npos) continue;
    const std::string key = absl::AsciiStrToLower(absl::StripAsciiWhitespace(line.substr(0, at)));
    const std::string written = line.substr(at + 1);
    const std::string value = without_comment(written);
    // Quotes, `#` and `;` belong to the words of a command.
    const bool is_command = key == "credential_process" && !value.empty();
    profile[key] = is_command ? std::string(absl::StripAsciiWhitespace(written)) : without_quotes(value);
  }
}

std::string aws_settings::variable(const std::string& name) const {
  const auto found = variables.find(name);
  return found == variables.end() ? "" : found->second;
}

std::string aws_settings::in_profile(const std::string& name) const {
  const auto found = profile.find(name);
  return found == profile.end() ? "" : found->second;
}

std::string aws_host(const std::string& service, const std::string& region) {
  return std::format("{}.{}{}", service, region, region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

std::string first_given(std::initializer_list<std::string> all) {
  const auto* const found = std::ranges::find_if(all, [](const std::string& s) { return !s.empty(); });
  return found == all.end() ? "" : *found;
}

} // namespace quorumd::archive
