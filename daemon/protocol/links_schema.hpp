#pragma once

#include "daemon/protocol/client_schema.hpp"
#include "daemon/protocol/links.hpp"

namespace quorumd::client::detail {

[[nodiscard]] std::size_t words_behind(const links_reply& l);
void fill(schema::LinksReply::Builder to, const links_reply& l);
[[nodiscard]] links_reply read(schema::LinksReply::Reader from);

} // namespace quorumd::client::detail
