#pragma once

#include "daemon/cli/framework/views/node_metrics.hpp"
#include "daemon/protocol/links.hpp"

#include <string>

namespace quorumd::cli {

[[nodiscard]] const char* mode_text(const client::site_row& s);
/// Asks every member, and merges the answers. Fails only if none answers.
[[nodiscard]] coro::task<boost::system::result<client::links_reply, client::call_error>> ask_links(fleet* f);
[[nodiscard]] std::string links_json(const client::links_reply& l);

} // namespace quorumd::cli
