#pragma once

#include "daemon/client/client.hpp"
#include "tests/sim/cluster.hpp"

#include <string>

namespace quorumd::sim {

/// One of the two keyspaces between which a tenant moves.
struct place {
  cluster& nodes;
  std::string keyspace; ///< empty: `default`

  /// Names today's members, in a random order.
  [[nodiscard]] client::client_options options(prng& random) const {
    client::client_options o{.keyspace = keyspace};
    for (const node_id id : nodes.with_data()) {
      o.endpoints.push_back({client_endpoint_of(id), {}});
      std::swap(o.endpoints.back(), o.endpoints[random.below(o.endpoints.size())]);
    }
    return o;
  }

  /// Null unless that member runs and has the keyspace.
  [[nodiscard]] const kv::store* store_at(node_id id) const {
    if (!nodes.up(id) || nodes.the_node(id).the_keyspace().state().is_witness()) return nullptr;
    if (keyspace.empty()) return &nodes.the_node(id).the_keyspace().store();
    const auto found = nodes.the_node(id).keyspaces().find(keyspace);
    return found ? &found->host->the_keyspace().store() : nullptr;
  }
};

} // namespace quorumd::sim
