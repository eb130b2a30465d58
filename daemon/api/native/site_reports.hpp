#pragma once

#include "daemon/marks/mark.hpp"
#include "daemon/node/keyspace/keyspace.hpp"
#include "daemon/protocol/links.hpp"

namespace quorumd::api {

/// The member writes the report under its own name. So a site needs no right to the key, and cannot choose its size.
/// `to` gets the answer of that write. False: the caller is no site, and has no answer. On the group's loop.
[[nodiscard]] bool take_site_report(node::keyspace& space, const node::reply_to& to, const node::credentials_ref& by,
                                    coro::time_point deadline, client::site_row site, const link::moment& now);

} // namespace quorumd::api
