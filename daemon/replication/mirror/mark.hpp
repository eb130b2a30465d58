#pragma once

#include "daemon/kv/command.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::mirror {

/// A mark's key is this and the copy's prefix.
inline constexpr std::string_view marks_prefix = "quorumd-mirror/";
/// Mirrors neither copy nor delete the keys under these prefixes, which describe one cluster. They are sorted.
inline constexpr std::array left_out{link_keys, marks_prefix};

/// A key beside the copy that says which state of the source the copy shows. Every write to the copy also sets it.
struct mark {
  enum class phase : std::uint8_t {
    copying, ///< the copy is between two states
    following,
    switching, ///< a mirror is about to end. The copy may have leases, and may lack keys that have one in the source
    equal,     ///< a mirror ended here
    leased,    ///< likewise, and the copy's keys now expire by themselves
  };
  /// The keys that an unfinished copy has written after a revision of the target come from a revision of the source.
  struct origin {
    std::int64_t after = 0;
    std::int64_t revision = 0;
  };
  /// A copy turns to a later revision only if the source has compacted its last one. Older keys are those of
  /// `revision`.
  struct written_parts {
    origin first;
    origin last;
  };
  phase state = phase::copying;
  std::uint64_t source = 0;   ///< a hash of the source's cluster id and prefix
  std::int64_t revision = 0;  ///< the source's
  std::int64_t whole_at = 0;  ///< while copying or switching: the target's revision that shows it; 0: none does
  std::uint64_t unix_ms = 0;  ///< the source had no later revision then; in a first copy, none after its first parts
  std::int64_t keys = 0;      ///< counted at the end
  std::uint64_t write = 0;    ///< random. With it a mirror recognises a write of its own whose answer was lost
  std::uint64_t timeline = 0; ///< a kv::timeline_id of the source, from about the time of latest(); 0: it has none
  std::optional<written_parts> parts{}; ///< only while copying
  /// The target may have leases of the source already. Only marks with this flag, a timeline, parts or the phase
  /// `switching` are unknown to earlier versions.
  bool shares_leases = false;

  [[nodiscard]] bool has_ended() const { return state >= phase::equal; }
  /// The source's highest revision that a key of the copy may come from.
  [[nodiscard]] std::int64_t latest() const { return parts ? parts->last.revision : revision; }
  [[nodiscard]] const char* state_name() const;
  [[nodiscard]] std::string text() const;
  [[nodiscard]] static std::optional<mark> parse(const std::string& text);
};

} // namespace quorumd::mirror
