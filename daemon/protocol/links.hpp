#pragma once

#include "consensus/types/ids.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::client {

/// How fresh a link keeps a copy.
enum class link_mode : std::uint8_t { cut_off = 0, strained = 1, good = 2 };
[[nodiscard]] constexpr const char* name_of(link_mode m) {
  return m == link_mode::good ? "good" : m == link_mode::strained ? "strained" : "cut off";
}

/// Asks for the copies in this cluster, and for the links that this member runs.
struct links_request {};

/// A prefix that has its home in one cluster and a copy in another.
struct link_row {
  std::string prefix;
  bool is_copy = true; ///< this cluster has the copy; otherwise it is the home
  std::string other{}; ///< the name of the other cluster; empty: unknown
  link_mode mode = link_mode::cut_off;
  bool whole = false;           ///< the copy shows one revision of the home
  quorumd::revision revision{}; ///< the home's revision that the last whole copy showed
  /// The copy has every write that the home acknowledged earlier. Empty: unknown.
  std::optional<std::chrono::milliseconds> age{};
  bool by_calendar = false;     ///< the age is a difference of calendar times, and is only as right as the clocks
  std::uint64_t bytes = 0;      ///< that have crossed the line, without those of TLS and TCP
  std::string note{};           ///< why the mode is not good, if this member knows it
  bool standby = false;         ///< this member leaves the link to another one
  std::uint64_t size_bytes = 0; ///< only for a copy, as the quota counts it
  std::optional<std::uint64_t> limit_bytes{}; ///< the size to which that copy may grow; empty: any
  bool is_stopped = false;                    ///< the link continues only after an operator has acted
};

/// A site as its centre knows it.
struct site_row {
  std::string name{};
  std::string version{};                               ///< empty: the site has never reported
  link_mode mode = link_mode::cut_off;                 ///< the worst of its links
  bool reads = false;                                  ///< it copies keys of the centre
  std::optional<std::chrono::milliseconds> read_age{}; ///< for its oldest copy; empty: unknown
  std::string error{};                                 ///< the last one
  std::chrono::milliseconds error_age{};
  std::uint64_t certificate_expiry_s = 0; ///< Unix time; 0: it has no certificate
  std::chrono::milliseconds reports_every{};
  std::optional<std::chrono::milliseconds> report_age{}; ///< empty: unknown
  bool is_stopped = false;                               ///< one of its links is
};

/// Asks the centre to store the caller's row. The answer is that of a put.
struct site_report {
  site_row site;
};

struct links_reply {
  std::vector<link_row> rows;    ///< sorted by prefix
  bool more = false;             ///< some copies or sites are left out
  bool runs = false;             ///< this member runs links, so it knows most about them
  std::vector<site_row> sites{}; ///< sorted by name

  /// Whether the member runs the link of this one of its rows.
  [[nodiscard]] bool runs_link(const link_row& r) const { return runs && !r.standby; }
};

inline constexpr std::size_t link_rows_max = 2048;
/// Longer texts are cut.
inline constexpr std::size_t link_text_max = 1024;

} // namespace quorumd::client
