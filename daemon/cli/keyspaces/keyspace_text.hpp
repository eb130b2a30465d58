#pragma once

#include "daemon/protocol/keyspaces.hpp"

#include <span>
#include <string>

namespace quorumd::cli {

/// The output of `keyspace list`: a table, or an array.
[[nodiscard]] std::string keyspace_list_text(std::span<const client::keyspace_row> rows, bool json);
/// The output of `keyspace show`: a line for each fact, or an object.
[[nodiscard]] std::string keyspace_text(const client::keyspace_row& row, bool json);
/// The output of `keyspace create`: how clients reach the keyspace, and which clients it admits.
[[nodiscard]] std::string new_keyspace_text(const client::keyspace_row& row);

} // namespace quorumd::cli
