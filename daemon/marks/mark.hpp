#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::link {

/// A random value that tells a home from a wiped cluster with the same names.
inline constexpr std::string_view id_key = "quorumd-link/id";
[[nodiscard]] inline std::string mark_key_of(std::string_view prefix) {
  return std::string(kv::mark_keys).append(prefix);
}
[[nodiscard]] inline std::string mode_key_of(std::string_view prefix) {
  return std::string("quorumd-link/mode/").append(prefix);
}
/// A transaction that gives the cluster this id, unless it has one. It refers to `id`.
[[nodiscard]] kv::txn name_home(std::string_view id);

/// A moment by the clocks of one member.
struct moment {
  std::uint64_t unix_ms = 0; ///< 0: never
  boot_id boot;              ///< the member's process, for which alone boot_ms has a meaning
  std::uint64_t boot_ms = 0;

  friend bool operator==(const moment&, const moment&) = default;
};

/// The progress of a jump that goes in parts.
struct pass {
  enum class step : std::uint8_t {
    changes, ///< copies the net change, with its deletions
    fill,    ///< copies all keys into an empty copy
    values,  ///< copies the keys that changed, because the home has compacted the deletions. `sweep` follows
    sweep,   ///< deletes the keys that the home lacks
  };
  step doing = step::values;
  revision since;   ///< the copy has every change up to this revision of the home
  revision first;   ///< the oldest revision of any key when the pass ends. Unless it is `at`, another pass follows
  revision at;      ///< the revision that is read
  std::string next; ///< the step is done for all earlier keys

  friend bool operator==(const pass&, const pass&) = default;
};

/// The key beside a copy that says which state of the home it shows. Every change of the copy also sets it.
/// docs/disk-format.md has its text.
struct mark {
  moment as_of;               ///< by the copy's cluster: the copy has every write that the home acknowledged before
  std::string home;           ///< its name: letters, digits and `._-`
  std::string home_id;        ///< empty: any home may take the copy over
  quorumd::revision revision; ///< the home's revision that the last whole copy showed
  bool whole = false;
  quorumd::revision whole_at; ///< unless whole: the copy's own revision that shows `revision`; 0: none does
  bool diverged = false;      ///< the home has lost writes that the copy has. The link has stopped
  std::uint64_t bytes = 0;    ///< that have crossed the line
  std::optional<link::pass> pass;
  kv::timeline_id timeline{};    ///< the home's, for all revisions above; 0: unknown
  kv::history_point changed{};   ///< the keys of the copy have not changed since
  std::uint64_t accepted_ms = 0; ///< the home's acceptances up to this time concern earlier losses
  std::uint64_t followed_ms = 0; ///< the home's time when a link last wrote the copy; 0: unknown

  /// The newest state of the home that the copy has anything from.
  [[nodiscard]] kv::history_point reached() const;
  /// Cuts a long pass::next, so that a link which reads the text repeats some keys.
  [[nodiscard]] std::string text() const;
  /// Another machine wrote the text. Unknown fields are ignored.
  [[nodiscard]] static std::optional<mark> parse(std::string_view text);
  friend bool operator==(const mark&, const mark&) = default;
};

inline constexpr std::string_view acceptance_keys = "quorumd-link/accept/";
[[nodiscard]] inline std::string acceptance_key_of(std::string_view prefix) {
  return std::string(acceptance_keys).append(prefix);
}

/// An operator's decision, stored at a home: the copies under a prefix give up what the home has lost so far.
struct acceptance {
  cluster_id cluster;        ///< where it was given
  std::uint64_t unix_ms = 0; ///< by the home's calendar; 0: there is none
  revision written{};        ///< its key's revision

  [[nodiscard]] std::string text() const;
  /// The last written of those keys that covers the prefix.
  [[nodiscard]] static acceptance newest_of(const kv::range_reply& keys, std::string_view prefix);
};

/// A name from another machine as a mark may hold it.
[[nodiscard]] std::string plain_name(std::string_view name);

} // namespace quorumd::link
