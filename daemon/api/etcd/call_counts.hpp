#pragma once

#include "daemon/api/call_counts.hpp"
#include "daemon/api/etcd/methods.hpp"

#include <cstddef>

namespace quorumd::api::etcd {

using api::call_counts;
static_assert(call_counts::method_count == methods_known, "call_counts needs one entry for each method");

/// The name of a status code in etcd's metrics: `OK`, `InvalidArgument`, …
[[nodiscard]] const char* code_name(std::size_t code);

} // namespace quorumd::api::etcd
