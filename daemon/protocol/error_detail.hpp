#pragma once

#include "wire/request_error.hpp"

#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace quorumd::client {

/// Says more about a refusal than its code does, where a program must act on it.
enum class error_detail : std::uint8_t {
  none = 0,
  operators_only = 1,       ///< the request concerns all keyspaces, and nothing proves who the caller is
  force_risks_majority = 2, ///< with `force`, the change is made although the cluster may then lack a majority
  force_discards_data = 3,  ///< with `force`, the change is made although only the member has some data
};
inline constexpr error_detail error_detail_last = error_detail::force_discards_data;

inline constexpr const char* only_for_operators =
    "this request concerns all keyspaces, so only the cluster's operator may make it. Use the admin socket";

/// Continues an error's text for a user of quorumd's command line. etcd's clients have no such options. On the wire the
/// text includes it, because earlier clients know no details.
[[nodiscard]] constexpr std::string_view advice_for(error_detail detail) {
  if (detail == error_detail::force_risks_majority) return "; --force does it all the same";
  return detail == error_detail::force_discards_data ? "; --force continues without that data" : "";
}

/// Earlier versions said these things only in words. No other code may decide by the words of a reply.
namespace earlier_text {

[[nodiscard]] constexpr error_detail detail_of(std::string_view error) {
  for (const error_detail d : {error_detail::force_risks_majority, error_detail::force_discards_data})
    if (error.ends_with(advice_for(d))) return d;
  return error == only_for_operators ? error_detail::operators_only : error_detail::none;
}

/// For hotstuff_report::waits.
[[nodiscard]] constexpr bool is_time_ahead(std::string_view waits) {
  return waits.starts_with("the cluster's time is ahead");
}

/// Members of every version forward this outcome as `unknown` with a fixed text.
[[nodiscard]] constexpr bool is_dropped_reply(wire::request_errc code, std::string_view text) {
  return code == wire::request_errc::unknown && text == wire::reply_dropped;
}

} // namespace earlier_text

} // namespace quorumd::client
