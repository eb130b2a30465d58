#include "daemon/api/etcd/calls/call.hpp"

namespace quorumd::api::etcd {

std::size_t message_bytes_max(const session_options& o) {
  constexpr std::size_t overhead = std::size_t{512} * 1024; // for everything besides keys and values
  return o.request_bytes_max + overhead;
}

bool call_head::show_token(service& s, std::string_view text, bool first) {
  if (by_header == shown::first_token || (by_header == shown::token && !first)) return false;
  by_header = first ? shown::first_token : shown::token;
  by = s.rights().caller_with(text);
  return true;
}

} // namespace quorumd::api::etcd
