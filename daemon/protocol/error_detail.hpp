#pragma once

#include "wire/request_error.hpp"

#include <cstdint>
#include <string_view>

namespace quorumd::client {

/// Says more about a refusal than its code does, where a program must act on it.
enum class error_detail : std::uint8_t {
  none = 0,
  operators_only = 1,       ///< the request concerns all keyspaces, and nothing proves who the caller is
  force_risks_majority = 2, ///< with `force`, the change is made although the cluster may then lack a majority
  force_discards_data = 3,  ///< with `force`, the change is made although only the member has some data
  no_such_keyspace = 4,
  changed_meanwhile = 5, ///< another request has changed the keyspace, so nothing was written
};
inline constexpr error_detail error_detail_last = error_detail::changed_meanwhile;

/// Continues an error's text for a user of quorumd's command line. etcd's clients have no such options. On the wire the
/// text includes it, because clients of 0.8.0 cut that many bytes off the text.
[[nodiscard]] constexpr std::string_view advice_for(error_detail detail) {
  if (detail == error_detail::force_risks_majority) return "; --force does it all the same";
  return detail == error_detail::force_discards_data ? "; --force continues without that data" : "";
}

/// Members of 0.8.0 forward this outcome as `unknown` with a fixed text, and have no detail for it.
[[nodiscard]] constexpr bool is_dropped_reply(wire::request_errc code, std::string_view text) {
  return code == wire::request_errc::unknown && text == wire::reply_dropped;
}

} // namespace quorumd::client
