#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/client/keyspaces.hpp"
#include "daemon/kv/store.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Reads and changes the store that lists the keyspaces. So the log, snapshots and hashes treat it like any store.
///
/// `name/NAME` has a client::keyspace_record. The revision that created this key is the keyspace's id.
/// `certificate/NAME` has the name of the keyspace that lists the certificate, or nothing once none does any more.
class catalog {
 public:
  struct item {
    kv::keyspace_id id;
    client::keyspace_record record;
    revision changed;
  };

  /// Null: the cluster has no catalog yet.
  explicit catalog(const kv::store* s)
      : store_(s) {}

  /// Nothing if there is none, or if its record cannot be read.
  [[nodiscard]] std::optional<item> find(std::string_view name) const;
  /// Nothing if a record cannot be read.
  [[nodiscard]] std::optional<std::vector<item>> all() const;
  /// The keyspace that lists the certificate; empty: none.
  [[nodiscard]] std::string_view owner_of(std::string_view certificate) const;
  /// All certificates that were ever listed.
  [[nodiscard]] std::vector<std::string> certificates() const;

  /// An encoded transaction that stores the record of that name, or removes it. It fails if another one has changed the
  /// record or one of its certificates meanwhile.
  [[nodiscard]] proposal change(chunk_arena& arena, std::string_view name,
                                const std::optional<client::keyspace_record>& to) const;
  /// The name in such a transaction; empty if the payload is something else.
  [[nodiscard]] static std::string name_in(std::span<const std::byte> payload);

 private:
  [[nodiscard]] std::optional<kv::key_value_view> get(std::string_view key) const;
  [[nodiscard]] kv::key_values below(std::string_view prefix) const;

  const kv::store* store_;
};

} // namespace quorumd::node
