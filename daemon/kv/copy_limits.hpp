#pragma once

#include "daemon/kv/command.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::kv {

class store;

/// The value of this key is the copy's limit, as a decimal number of bytes.
[[nodiscard]] inline std::string limit_key_of(std::string_view prefix) {
  return std::string("quorumd-link/limit/").append(prefix);
}

/// The user NAME is a site if it has the role of this prefix and NAME.
inline constexpr std::string_view site_roles = "link:";

/// The prefixes that the caller may write by the role of a site; none while authentication is off, and none for root.
/// The views are valid until the next command is applied.
[[nodiscard]] std::vector<std::string_view> prefixes_of_site(const store& s, const caller& by);
/// An upper bound of the bytes that the command adds under the prefix.
[[nodiscard]] std::uint64_t put_bytes_under(std::string_view prefix, const command& c);
/// Whether the command puts a checkpoint or a mode that is larger than any link's. No copy's size includes those keys.
[[nodiscard]] bool has_oversized_link_key(const command& c);

/// The quota of the HotStuff member that writes a copy.
struct writer_quota {
  std::uint64_t bytes = 0;
  std::uint64_t used_bytes = 0;
  /// The bytes that a put adds to used_bytes. It pays in full for a key that another member has written.
  std::function<std::uint64_t(const put&)> charge;
};

/// Why a link's write is refused.
struct copy_refusal {
  enum class cause : std::uint8_t {
    configured_limit,
    share_of_store,
    share_of_writer,
    reserve_of_writer, ///< the write would use the last tenth of the writer's quota
    nested_copies,
    own_keys, ///< the site's prefix has keys, and no checkpoint
  };
  cause by;
  std::uint64_t limit = 0;
  bool is_capped = false; ///< the configured limit is larger, so raising it would not help

  [[nodiscard]] std::string message() const;
};

/// The sizes to which the copies in a store may grow. They decide which commands are proposed, never how they are
/// applied.
///
/// A copy without a limit key may use half of the capacity that all other keys leave. So the default needs no count of
/// the sites, and a copy that reaches it leaves as much to the others. No copy grows into the last tenth.
/// Both rules hold for the store, and for the writer's quota.
class copy_limits {
 public:
  /// `free_bytes`: the memory that the cluster has left for stores, or UINT64_MAX. `pending_bytes`: commands that are
  /// proposed and not applied.
  copy_limits(const store& s, std::uint64_t free_bytes, std::uint64_t pending_bytes = 0,
              std::optional<writer_quota> writer = {});

  /// Empty: the copy has no limit.
  [[nodiscard]] std::optional<std::uint64_t> of(std::string_view prefix) const;
  /// Nothing unless the command makes a copy grow beyond its limit.
  [[nodiscard]] std::optional<copy_refusal> objection_to(const command& c) const;
  /// Likewise for a site's command that puts keys under its prefix. A site can delete or omit its checkpoint, so this
  /// does not rely on one.
  [[nodiscard]] std::optional<copy_refusal> objection_to_site(std::string_view prefix, const command& c) const;
  /// Whether the copy stays within its limit if it grows by so much.
  [[nodiscard]] bool has_capacity(std::string_view prefix, std::uint64_t bytes) const;

 private:
  [[nodiscard]] std::uint64_t size_of(std::string_view prefix) const;
  [[nodiscard]] std::optional<std::uint64_t> configured(std::string_view prefix) const;
  /// The limit of a copy to which all other keys leave so much of that capacity.
  [[nodiscard]] std::uint64_t share(std::string_view prefix, std::uint64_t left, std::uint64_t capacity) const;
  [[nodiscard]] std::optional<std::uint64_t> in_store(std::string_view prefix) const;
  [[nodiscard]] std::optional<copy_refusal> objection_to(const std::vector<operation>& branch) const;
  [[nodiscard]] copy_refusal beyond(std::string_view prefix, std::uint64_t limit) const;

  const store& store_;
  const std::uint64_t live_bytes_;
  const std::uint64_t pending_bytes_;
  const std::optional<writer_quota> writer_;
  std::optional<std::uint64_t> capacity_; ///< for keys, without their history
};

} // namespace quorumd::kv
