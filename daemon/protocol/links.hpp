#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/protocol/fields.hpp"

#include <algorithm>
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

inline constexpr std::size_t link_rows_max = 2048;
/// Longer texts are cut.
inline constexpr std::size_t link_text_max = 1024;

/// The longest age on the wire. It leaves room to add ages.
inline constexpr std::chrono::milliseconds link_age_max{INT64_MAX / 8};

/// An unknown age is negative on the wire.
struct as_age {
  static std::int64_t to_wire(std::optional<std::chrono::milliseconds> age) { return age ? age->count() : -1; }
  static std::optional<std::chrono::milliseconds> from_wire(std::int64_t ms) {
    return ms < 0 ? std::nullopt : std::optional(std::min(std::chrono::milliseconds(ms), link_age_max));
  }
};

/// Asks for the copies in this cluster, and for the links that this member runs. The answer names all sites.
struct links_request {
  static constexpr const char* wire_name = "links";
  [[nodiscard]] static request_rules rules() { return {.right = kv::action::inspect, .bytes = link_rows_max * 256}; }
};

void fields(auto&, is<links_request> auto&) {}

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

void fields(auto& f, is<link_row> auto& m) {
  constexpr size_rule text = clipped_to(link_text_max);
  f("prefix", m.prefix, text);
  f("isCopy", m.is_copy);
  f("other", m.other, text);
  f("mode", m.mode, up_to{link_mode::good});
  f("whole", m.whole);
  f("revision", m.revision);
  f("ageMs", m.age, as_age());
  f("byCalendar", m.by_calendar);
  f("bytes", m.bytes);
  f("note", m.note, text);
  f("standby", m.standby);
  f("sizeBytes", m.size_bytes);
  f("limitBytes", m.limit_bytes, absent_as{UINT64_MAX});
  f("isStopped", m.is_stopped);
}

/// A site as its centre knows it.
struct site_row {
  std::string name{};
  std::string version{};                               ///< empty: the site has never reported
  link_mode mode = link_mode::cut_off;                 ///< the worst of its links
  bool reads = false;                                  ///< it copies keys of the centre
  std::optional<std::chrono::milliseconds> read_age{}; ///< for its oldest copy; empty: unknown
  std::string error{};                                 ///< the last one, as `PREFIX: cause` if it concerns one link
  std::chrono::milliseconds error_age{};
  std::uint64_t certificate_expiry_s = 0; ///< Unix time; 0: it has no certificate
  std::chrono::milliseconds reports_every{};
  std::optional<std::chrono::milliseconds> report_age{}; ///< empty: unknown
  bool is_stopped = false;                               ///< one of its links is

  /// The prefix of the link that `error` names.
  [[nodiscard]] std::optional<std::string> failing_prefix() const {
    const std::size_t end = error.find(": ");
    return end == std::string::npos ? std::nullopt : std::optional(error.substr(0, end));
  }
};

void fields(auto& f, is<site_row> auto& m) {
  constexpr size_rule text = clipped_to(link_text_max);
  constexpr clamped any_age{std::chrono::milliseconds(0), link_age_max};
  constexpr std::uint64_t end_of_year_9999 = 253'402'300'799;
  f("name", m.name, text);
  f("version", m.version, text);
  f("mode", m.mode, up_to{link_mode::good});
  f("reads", m.reads);
  f("readAgeMs", m.read_age, as_age());
  f("error", m.error, text);
  f("errorAgeMs", m.error_age, any_age);
  f("certificateExpiry", m.certificate_expiry_s, clamped<std::uint64_t>{0, end_of_year_9999});
  f("reportsEveryMs", m.reports_every, any_age);
  f("reportAgeMs", m.report_age, as_age());
  f("isStopped", m.is_stopped);
}

/// Asks the centre to store the caller's row. The caller must also be a site. The answer is that of a put.
struct site_report {
  site_row site;

  static constexpr const char* wire_name = "siteReport";
  [[nodiscard]] static request_rules rules() { return {.right = kv::action::see_cluster, .bytes = kv::mark_bytes_max}; }
};

void fields(auto& f, is<site_report> auto& m) {
  fields(f, m.site);
}

struct links_reply {
  std::vector<link_row> rows;    ///< sorted by prefix
  bool more = false;             ///< some copies or sites are left out
  bool runs = false;             ///< this member runs links, so it knows most about them
  std::vector<site_row> sites{}; ///< sorted by name

  /// Whether the member runs the link of this one of its rows.
  [[nodiscard]] bool runs_link(const link_row& r) const { return runs && !r.standby; }

  static constexpr const char* wire_name = "links";
};

void fields(auto& f, is<links_reply> auto& m) {
  const bool is_cut = f("rows", m.rows, cut_to(link_rows_max));
  f("more", m.more, or_if{is_cut});
  f("runs", m.runs);
  f("sites", m.sites, cut_to(link_rows_max));
}

} // namespace quorumd::client
