#include "daemon/cli/console/gate.hpp"

#include "consensus/types/hex.hpp"
#include "wire/uri/uri.hpp"

#include <algorithm>

namespace quorumd::cli {
namespace {

/// `[::1]:8080` is `::1`.
std::string_view name_in(std::string_view host) {
  if (host.starts_with('[')) return host.substr(1, std::min(host.find(']'), host.size()) - 1);
  return host.substr(0, host.find(':'));
}

/// Takes the same time wherever the texts differ, so that the time does not reveal the token.
bool same_secret(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned differ = 0;
  for (std::size_t i = 0; i < a.size(); ++i) differ |= static_cast<unsigned char>(a[i] ^ b[i]);
  return differ == 0;
}

} // namespace

gate::gate(coro::entropy& e)
    : token_(hex64(e.next())) {
  token_ += hex64(e.next());
}

gate::verdict gate::judge(const http_request& r) const {
  const std::string_view host = name_in(r.host);
  // The port may differ, because the browser may use a tunnel: ssh -L 8080:127.0.0.1:PORT
  if (host != "127.0.0.1" && host != "localhost" && host != "::1")
    return {.status = 421, .why = "this console answers only at 127.0.0.1 and localhost"};
  if (!r.origin.empty() && r.origin != "http://" + r.host)
    return {.status = 403, .why = "another web page may not ask this console"};
  const uri::request_target target = uri::target_of(r.target);
  std::string_view path = target.host.empty() ? target.path : ""; // the console is no proxy
  if (path.starts_with('/')) path.remove_prefix(1);
  const std::size_t end = std::min(path.find('/'), path.size());
  if (!same_secret(path.substr(0, end), token_))
    return {.status = 403, .why = "open the whole address that 'quorumd console' printed: it holds a token"};
  if (end == path.size()) return {.status = 308, .why = "the address ends with a slash"};
  return {.path = path.substr(end + 1), .query = target.query};
}

} // namespace quorumd::cli
