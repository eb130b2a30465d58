#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/paging.hpp"
#include "daemon/kv/result.hpp"

namespace quorumd::node {

/// Moves all keys of a measured reply into its rest, so that later pages bring them. The reply then refers to `asked`.
void leave_to_pages(kv::range_reply& made, const kv::range_request& asked, const kv::paging& how);
/// The same for each range of a transaction that only reads.
void leave_to_pages(kv::txn_reply& made, const kv::txn& asked, const kv::paging& how);

} // namespace quorumd::node
