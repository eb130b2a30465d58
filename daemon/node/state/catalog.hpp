#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// The group that holds the keyspace of that name. Part of the format on disk.
[[nodiscard]] group_id group_of_name(std::string_view name, std::size_t groups);

/// Reads and changes the store that lists the keyspaces. So the log, snapshots and hashes treat it like any store.
///
/// Each group has its own, with the keyspaces whose names belong to it (group_of_name). `name/NAME` has a
/// client::keyspace_record. The keyspace's id is made of the revision that created this key, and of the group.
///
/// The first group's catalog also has `groups`, their number, and `certificate/NAME`, the last keyspace that claimed
/// the certificate. A claim counts only while the keyspace's record lists the certificate.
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
  /// The keyspace that has claimed the certificate; empty: none.
  [[nodiscard]] std::string_view owner_of(std::string_view certificate) const;
  /// All certificates that were ever listed.
  [[nodiscard]] std::vector<std::string> certificates() const;

  /// The cluster's number of groups; 0: it is not decided.
  [[nodiscard]] std::size_t groups() const;
  /// Whether this catalog has come as far as the keyspace's creation.
  [[nodiscard]] bool has_created(kv::keyspace_id id) const;
  /// The number of changes that the present keys do not account for. Every deletion of a keyspace raises it, and so may
  /// a certificate that is claimed again. It never falls. Visits all keys.
  [[nodiscard]] std::uint64_t vanished_changes() const;

  // Encoded transactions. Each fails if another one has changed one of its keys meanwhile.

  /// Stores the record of that name, or removes it.
  [[nodiscard]] proposal change(chunk_arena& arena, std::string_view name,
                                const std::optional<client::keyspace_record>& to) const;
  /// Without a name, the claims are removed.
  [[nodiscard]] proposal claim(chunk_arena& arena, std::optional<std::string_view> name,
                               std::span<const std::string> certificates) const;
  [[nodiscard]] proposal decide_groups(chunk_arena& arena, std::size_t count) const;

  struct subjects {
    std::string keyspace; ///< empty: none
    std::vector<std::string> certificates;
  };
  /// The names in such a transaction.
  [[nodiscard]] static subjects subjects_of(std::span<const std::byte> payload);

 private:
  /// Without a value, the keys are removed.
  [[nodiscard]] proposal write(chunk_arena& arena, std::span<const std::string> keys,
                               std::optional<std::string_view> value) const;
  [[nodiscard]] std::optional<kv::key_value_view> get(std::string_view key) const;
  [[nodiscard]] kv::key_values below(std::string_view prefix) const;

  const kv::store* store_;
};

} // namespace quorumd::node
