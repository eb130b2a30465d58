#pragma once

#include "consensus/hotstuff/byte_cursor.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/ledger/charter.hpp"

#include <absl/container/btree_map.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace quorumd::ledger {

/// A lease counts this much towards its owner's quota.
inline constexpr std::uint64_t lease_bytes = 160;

/// The size of each member's keys, without their history. A part of the replicated state from quota_level on.
///
/// A key counts for the member that wrote it last, so a shared prefix lets nobody spend another member's quota. Most
/// keys need no record, because only one member may write them. A key without a record counts for that member, or for
/// nobody.
class usage {
 public:
  [[nodiscard]] std::uint64_t of(node_id member) const;
  /// The most that the command adds to the member's bytes.
  [[nodiscard]] std::uint64_t growth(const kv::command& c, node_id member, const kv::store& store,
                                     const charter& rights) const;

  /// Counts the changes of the store's newest revision. Call it once for each revision, before the next command.
  void count_revision(node_id writer, const kv::store& store, const charter& rights);
  /// Counts the keys anew for another charter, some in each call. Begin with an empty key. Returns the key for the next
  /// call, if there is one.
  [[nodiscard]] std::optional<std::string> recount(std::string from, const kv::store& store, const charter& rights);

  void write(hotstuff::byte_writer& to) const;
  [[nodiscard]] static usage read(hotstuff::byte_reader& from);

 private:
  struct shared_write {
    node_id writer;
    std::uint32_t keys = 0; ///< those that still have this revision
  };

  [[nodiscard]] node_id payer_of(const kv::key_value_view& k, const charter& rights) const;
  void release(const kv::key_value_view& k, const charter& rights);

  std::map<node_id, std::uint64_t> bytes_;         ///< 0 stands for nobody
  absl::btree_map<revision, shared_write> shared_; ///< the revisions whose keys do not show their writer
};

} // namespace quorumd::ledger
