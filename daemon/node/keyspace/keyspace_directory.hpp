#pragma once

#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::node {

/// Finds the keyspaces besides `default` for connections. From any loop.
class keyspace_directory {
 public:
  struct listing {
    /// The keyspace stays in memory while somebody holds this. After its deletion it refuses every request.
    std::shared_ptr<keyspace_host> host;
    client::keyspace_settings settings;
  };

  virtual ~keyspace_directory() = default;

  /// Only keyspaces that are ready. A witness, and a member that has not caught up, know none.
  [[nodiscard]] virtual std::optional<listing> find(std::string_view name) const = 0;
  /// The keyspace that the name of a client certificate selects. Nothing: no keyspace ever listed it. An empty text:
  /// none lists it any more, so its client must be refused. It would otherwise continue in `default`.
  [[nodiscard]] virtual std::optional<std::string> keyspace_of_certificate(std::string_view name) const = 0;
  /// The last keyspace that has claimed the certificate, whether it lists it or not.
  [[nodiscard]] virtual std::optional<std::string> claim_on(std::string_view name) const = 0;
  /// Whether a keyspace has ever listed a certificate.
  [[nodiscard]] virtual bool has_claims() const = 0;
  /// Whether this member has failed for some seconds to keep up with the first group, whose log has the claims.
  [[nodiscard]] virtual bool may_miss_claims() const = 0;
  /// False while a keyspace may be missing because this member has not caught up.
  [[nodiscard]] virtual bool is_complete() const = 0;
  /// Grows with each change of the answers above. 0: the cluster never had a keyspace.
  [[nodiscard]] virtual std::uint64_t changes() const = 0;
};

} // namespace quorumd::node
