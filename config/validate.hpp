#pragma once

#include "config/config.hpp"
#include "config/yaml_tree.hpp"

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::config {

/// The origin of each setting. A member's path is `cluster.members.NAME`.
struct provenance {
  std::map<std::string, origin, std::less<>> given;
  std::set<std::string, std::less<>> bad; ///< keys with errors; rules that involve them are not checked
  origin nowhere;                         ///< for errors about settings that were not given

  /// The origin to report when these keys contradict each other. It is the last one from the command line, otherwise
  /// the first one that was given.
  [[nodiscard]] origin culprit(std::initializer_list<std::string_view> keys) const;
  [[nodiscard]] bool any_bad(std::initializer_list<std::string_view> keys) const;
};

/// Fills in missing settings that depend on others.
void complete(settings& s, const provenance& from);
/// Reduces settings that are valid but cannot be used in full, because the first version accepted them. A follower's
/// unacknowledged entries may leave in one turn, and the stream would be closed if the peer's queue has no room for
/// them.
void adjust(settings& s);

/// Checks that settings which are valid on their own are consistent.
void validate(const settings& s, const provenance& from, std::vector<mistake>& found);

/// Lowers the sizes that were not given to their shares of the memory limit. Valid settings stay valid.
void fit_to_memory(settings& s, const provenance& from);
/// Likewise, the sizes of the log, for a data directory on a volume below 2 GiB. 0: its size is unknown.
void fit_to_volume(settings& s, const provenance& from, std::uint64_t volume_bytes);

struct bad_prefixes {
  enum class kind : std::uint8_t { too_many, cannot_be_copied, has_separator, overlap };
  kind is;
  std::vector<std::string> culprits;

  /// `expected …, got …`
  [[nodiscard]] std::string message() const;
};
/// Nothing if a link can have these prefixes. They are those of both directions.
[[nodiscard]] std::optional<bad_prefixes> objection_to_prefixes(std::span<const std::string> all);

/// Lists settings that are allowed and probably mistakes, in one or two sentences each.
[[nodiscard]] std::vector<std::string> warnings(const settings& s);

} // namespace quorumd::config
