#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// A problem that stops the cluster or a member, or may do so soon, and what to do about it.
struct trouble {
  enum class severity : std::uint8_t { stops, threatens, note };
  severity how = severity::note;
  std::string member{}; ///< empty if it concerns the cluster
  std::string title;
  std::string text;
  std::string advice{};                ///< the remedy, unless the text has it
  std::vector<std::string> commands{}; ///< shell commands that help
};
[[nodiscard]] std::string_view name_of(trouble::severity s);

/// The problems of a cluster, the most severe first. `asked` names the member that collected the rows, if that is
/// known.
[[nodiscard]] std::vector<trouble> troubles_of(std::span<const client::status_row> rows, std::string_view asked = {});
/// One line: `healthy`, `degraded` or `unavailable`, the worst problem with its remedy, and how many more failures the
/// cluster survives.
[[nodiscard]] std::string verdict_of(std::span<const client::status_row> rows, std::string_view asked = {});

} // namespace quorumd::cli
