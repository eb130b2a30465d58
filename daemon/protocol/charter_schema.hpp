#pragma once

#include "daemon/protocol/charter.hpp"
#include "daemon/protocol/client_schema.hpp"

#include <cstddef>

namespace quorumd::client::detail {

[[nodiscard]] std::size_t words_behind(const hotstuff_report& r);
void fill(schema::Hotstuff::Builder to, const hotstuff_report& r);
[[nodiscard]] hotstuff_report read(schema::Hotstuff::Reader from);

[[nodiscard]] std::size_t words_behind(const charter_reply& r);
void fill(schema::CharterReply::Builder to, const charter_reply& r);
[[nodiscard]] charter_reply read(schema::CharterReply::Reader from);

} // namespace quorumd::client::detail
