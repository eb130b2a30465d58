#pragma once

#include "daemon/cli/framework/node_metrics.hpp"
#include "daemon/protocol/links.hpp"

#include <span>
#include <string>

namespace quorumd::cli {

/// One answer from those of several members, of which there is at least one. The member that runs the links knows the
/// reasons. The member that told a link the time knows the age whatever the clocks do.
[[nodiscard]] client::links_reply merged(std::span<const client::links_reply> all);
/// Asks every member, and merges the answers. Fails only if none answers.
[[nodiscard]] coro::task<boost::system::result<client::links_reply, client::call_error>> ask_links(fleet* f);
[[nodiscard]] std::string links_json(const client::links_reply& l);

} // namespace quorumd::cli
