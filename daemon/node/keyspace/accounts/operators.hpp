#pragma once

#include "daemon/kv/store.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/requests/credentials.hpp"

/// While the authentication of `default` is off, its clients may do anything there. But any tenant can be such a
/// client, so they get no power over the other keyspaces. kv::store::allows() decides the same about commands.
namespace quorumd::node {

template <class Answer>
[[nodiscard]] Answer only_for_operators() {
  return {.error = wire::request_errc::refused,
          .text =
              "this request concerns all keyspaces, so only the cluster's operator may make it. Use the admin socket",
          .detail = client::error_detail::operators_only};
}

/// Whether nothing proves who the caller is.
[[nodiscard]] inline bool is_unproven(const kv::store& of_default, const credentials_ref& by) {
  return !of_default.accounts().enabled() && caller_of(by).how != kv::caller::kind::member;
}

/// The same, once the cluster has had a keyspace. Until then, it behaves as earlier versions do.
[[nodiscard]] inline bool is_unproven_among_tenants(const kv::store& of_default, const credentials_ref& by) {
  return of_default.level() >= kv::keyspace_level && is_unproven(of_default, by);
}

} // namespace quorumd::node
