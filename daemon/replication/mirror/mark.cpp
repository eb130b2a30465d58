#include "daemon/replication/mirror/mark.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

namespace quorumd::mirror {
namespace {
constexpr std::array phase_names{"copying", "following", "switching", "equal", "leased"};
constexpr std::string_view shares_leases_word = " shares_leases";
constexpr std::string_view timeline_word = " timeline ";
constexpr std::string_view parts_word = " parts ";
} // namespace

const char* mark::state_name() const {
  return phase_names[std::to_underlying(state)];
}

std::string mark::text() const {
  std::ostringstream out;
  out << state_name() << " revision " << revision << " whole_at " << whole_at << " unix_ms " << unix_ms << " keys "
      << keys << " source " << source << " write " << write;
  if (timeline != 0) out << timeline_word << timeline;
  if (parts && state == phase::copying)
    out << parts_word << parts->first.after << ' ' << parts->first.revision << ' ' << parts->last.after << ' '
        << parts->last.revision;
  if (shares_leases && !has_ended()) out << shares_leases_word;
  return out.str();
}

std::optional<mark> mark::parse(const std::string& text) {
  mark m;
  std::string state;
  std::string name;
  std::istringstream(text) >> state >> name >> m.revision >> name >> m.whole_at >> name >> m.unix_ms >> name >>
      m.keys >> name >> m.source >> name >> m.write;
  if (const std::size_t at = text.find(timeline_word); at != std::string::npos)
    std::istringstream(text.substr(at + timeline_word.size())) >> m.timeline;
  if (const std::size_t at = text.find(parts_word); at != std::string::npos) {
    written_parts& p = m.parts.emplace();
    std::istringstream(text.substr(at + parts_word.size())) >> p.first.after >> p.first.revision >> p.last.after >>
        p.last.revision;
    if (p.first.revision < std::max<std::int64_t>(m.revision, 1) || p.last.revision < p.first.revision)
      return std::nullopt;
  }
  const auto known = std::find(phase_names.begin(), phase_names.end(), state);
  if (known == phase_names.end()) return std::nullopt;
  m.state = static_cast<phase>(known - phase_names.begin());
  m.shares_leases = m.state == phase::leased || text.ends_with(shares_leases_word);
  return m.text() == text && m.revision >= 0 ? std::optional(m) : std::nullopt;
}

} // namespace quorumd::mirror
