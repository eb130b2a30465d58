#pragma once

#include "daemon/kv/store.hpp"

#include <cstdint>

namespace quorumd::node {

/// The answer to a question about the lease's time, with its keys if they were asked for. It has views of the store.
[[nodiscard]] kv::reply tell_lease(const kv::store& s, const kv::lease_record& l, const kv::lease_question& q,
                                   std::int64_t left_s);
/// Only the leases whose keys the caller may read.
[[nodiscard]] kv::reply list_leases(const kv::store& s, const kv::lease_question& q, const kv::caller& by);

} // namespace quorumd::node
