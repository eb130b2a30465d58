#pragma once

#include "config/config.hpp"
#include "daemon/api/client_port.hpp"
#include "daemon/node/common/members/route_table.hpp"
#include "daemon/node/node.hpp"

#include <memory>

namespace quorumd::daemon {

/// The settings in the form that the node takes. For a node that joins a cluster, the cluster's identity and the node's
/// id are missing.
[[nodiscard]] node::node_options node_options_of(const config::settings& s);
/// The id of a member in the cluster, from its name, or from its address if it has no name yet. 0 if the text is
/// neither.
[[nodiscard]] node_id member_id(std::string_view cluster, std::string_view name, log_index changed_at);
[[nodiscard]] api::client_port::options client_options_of(const config::settings& s);
/// The exit code for the error (config/exit_codes.hpp).
[[nodiscard]] int exit_code_of(const storage::error& e);
/// runtime.loops, or its default if that is 0.
[[nodiscard]] std::size_t loops_of(const config::settings& s);
/// The size of stores whose snapshots fit on the data directory's volume as it is now; UINT64_MAX if unknown. Blocks.
[[nodiscard]] std::uint64_t volume_capacity_of(const config::settings& s);
/// The number of threads for passwords, and of those for TLS handshakes.
[[nodiscard]] std::size_t crypto_threads_of(const config::settings& s);
[[nodiscard]] coro::endpoint endpoint_of(const config::address& a);
/// Whether this node's first address in the cluster leads to a plain listener among listen.more_peers. Earlier versions
/// stored no URLs, and all members had one scheme. So this tells the scheme of those that still have none. Blocks.
[[nodiscard]] bool began_plain(const config::settings& s, storage::file_system& files);
/// For an address or a URL in a list that the configuration has checked.
[[nodiscard]] coro::endpoint endpoint_of(const std::string& item);

[[nodiscard]] client::member_routes routes_of(const config::settings& s);
[[nodiscard]] std::shared_ptr<node::route_table> route_table_of(const config::settings& s);
/// Whether a route needs TLS, and tls.clients is off. The configuration allows that to a node that may be invited.
[[nodiscard]] bool routes_lack_tls(const config::settings& s);

} // namespace quorumd::daemon
