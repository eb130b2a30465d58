#pragma once

#include "daemon/protocol/fields.hpp"
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::client {

enum class severity : std::uint8_t {
  stops,     ///< the cluster is unavailable
  threatens, ///< the cluster is degraded
  note,      ///< the cluster stays healthy
};

[[nodiscard]] constexpr const char* name_of(severity s) {
  return s == severity::stops ? "stops" : s == severity::threatens ? "threatens" : "note";
}

// Limits of a status. Anything beyond them is left out.
inline constexpr std::size_t conditions_max = 128;
inline constexpr std::size_t condition_text_max = 2048;
inline constexpr std::size_t condition_commands_max = 4;
/// The encoded size of the conditions that one member reports to the others.
inline constexpr std::size_t reported_bytes_max = std::size_t{12} * 1024;

/// A fact about the cluster's health that an operator should know. daemon/health/catalog.hpp lists the codes. They
/// travel as text, so a command shows the conditions of later versions too.
struct condition {
  std::string code;
  severity how = severity::note;
  std::string member{};  ///< the member that it is about, if any
  std::string subject{}; ///< anything else that it is about, such as a keyspace or a link's prefix
  std::string title{};
  std::string text{};
  std::string advice{};
  std::vector<std::string> commands{}; ///< shell commands that help
  std::uint64_t since_ms = 0;          ///< when the answering member first saw it, in Unix time; 0: unknown

  /// Empty for the whole cluster.
  [[nodiscard]] const std::string& about() const { return member.empty() ? subject : member; }
  [[nodiscard]] bool is_same(const condition& other) const { return code == other.code && about() == other.about(); }
  friend bool operator==(const condition&, const condition&) = default;
};

void fields(auto& f, is<condition> auto& m) {
  constexpr size_rule text = clipped_to(condition_text_max);
  f("code", m.code, text);
  f("severity", m.how, clamped{severity::stops, severity::note});
  f("member", m.member, text);
  f("subject", m.subject, text);
  f("title", m.title, text);
  f("text", m.text, text);
  f("advice", m.advice, text);
  f("commands", m.commands, cut_to(condition_commands_max).or_null(), text);
  f("sinceMs", m.since_ms);
}

} // namespace quorumd::client
