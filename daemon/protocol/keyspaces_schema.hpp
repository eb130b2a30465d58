#pragma once

#include "daemon/protocol/client_schema.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstddef>

namespace quorumd::client::detail {

[[nodiscard]] std::size_t words_behind(const keyspace_request& k);
void fill(schema::KeyspaceRequest::Builder to, const keyspace_request& k);
[[nodiscard]] keyspace_request read(schema::KeyspaceRequest::Reader from);

[[nodiscard]] std::size_t words_behind(const keyspaces_reply& k);
void fill(schema::KeyspacesReply::Builder to, const keyspaces_reply& k);
[[nodiscard]] keyspaces_reply read(schema::KeyspacesReply::Reader from);

} // namespace quorumd::client::detail
