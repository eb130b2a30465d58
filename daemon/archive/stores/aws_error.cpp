#include "daemon/archive/stores/aws_error.hpp"

#include "daemon/archive/stores/xml.hpp"
#include "wire/uri/uri.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <algorithm>
#include <format>

namespace quorumd::archive {

aws_error aws_error::in(const http_response& answer, const std::string& token) {
  constexpr std::size_t shown_bytes_max = 300;
  const xml_element root = parse_xml(answer.body).value_or(xml_element{});
  const xml_element& error = root.name == "ErrorResponse" ? root["Error"] : root;
  const std::string& code = error["Code"].text;
  // A proxy's page for status 407 may show the proxy's password.
  std::string why = !code.empty()          ? std::format("{}: {}", code, error["Message"].text)
                    : answer.status == 407 ? "from the proxy. Check the user and password in HTTP_PROXY"
                                           : answer.body;
  if (!token.empty()) absl::StrReplaceAll({{token, "(token)"}, {uri::encoded(token), "(token)"}}, &why);
  why.resize(std::min(why.size(), shown_bytes_max));
  std::ranges::replace_if(why, absl::ascii_iscntrl, ' ');
  return {code, std::format("status {} {}", answer.status, why)};
}

} // namespace quorumd::archive
