#pragma once

#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstdint>
#include <memory>
#include <string>

/// Makes and changes the stores of keyspaces as their catalog says. All members must do it alike.
namespace quorumd::node {

[[nodiscard]] std::unique_ptr<kv::store> new_catalog_store(const kv::options& o);
/// A keyspace that is loaded gets a store without limits, for the parts.
[[nodiscard]] std::unique_ptr<kv::store> new_tenant_store(const kv::options& o, const client::keyspace_record& r);
/// The effect of a change of a keyspace's record on its store.
enum class store_change : std::uint8_t { none, quota, build };
[[nodiscard]] store_change change_of(const client::keyspace_record& from, const client::keyspace_record& to);

/// Applies the quota as the entry of that index, and lowers the limit of the history if it must.
void set_quota(kv::store& s, log_index index, std::uint64_t quota_bytes);

/// The key of a part in the store of a keyspace that is loaded.
[[nodiscard]] std::string part_key(std::uint32_t part);

/// Turns those parts into the keyspace's store, one at a time. Damaged parts must stay, so a first pass checks
/// them. The second pass builds the store, and frees each part that it has read.
class part_reader {
 public:
  part_reader(const kv::options& o, std::uint64_t quota_bytes)
      : check_(as_outline, o)
      , builder_({.as_of = {}, .without_sessions = true}, o)
      , quota_bytes_(quota_bytes) {}

  /// Reads the next part. After the last one, it indexes a slice of the keys. False: no work is left.
  [[nodiscard]] bool read_on(kv::store& parts);
  /// Call it once, after the last part. Null if the parts are no whole snapshot. The store's applied() is not 0.
  [[nodiscard]] std::unique_ptr<kv::store> finish();

 private:
  state_builder check_;
  state_builder builder_;
  const std::uint64_t quota_bytes_;
  std::uint32_t next_ = 0;
  bool is_whole_ = false; ///< the first pass has ended well
};

} // namespace quorumd::node
