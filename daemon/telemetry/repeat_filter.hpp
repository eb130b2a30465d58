#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::telemetry {

/// Decides which repeated lines to log.
///
/// The first line of a kind about a subject is logged at once, and the next one after a second. After each line, the
/// pause becomes four times as long, up to ten minutes. After a minute without such a line, it counts as new. Unknown
/// clients can choose subjects, so only a few new ones of a kind are logged each second, and after a burst only
/// three a minute. May be used from any thread.
class repeat_filter {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds pause_least{1};
  static constexpr std::chrono::seconds pause_most{600};
  static constexpr std::chrono::seconds forgotten_after{60};
  static constexpr std::size_t new_subjects_max = 8; ///< maximum new subjects of a kind each second
  static constexpr std::size_t subjects_max = 64;    ///< maximum subjects of a kind that are remembered
  static constexpr int new_subjects_burst = 64;
  static constexpr std::chrono::seconds new_subject_every{20}; ///< after the burst
  static constexpr std::size_t subject_bytes_max = 512;        ///< the rest does not tell subjects apart

  /// Empty if the line must be omitted. Otherwise the number of lines of this kind that were omitted since the last
  /// one.
  [[nodiscard]] std::optional<std::uint64_t> admit(std::string_view kind, std::string_view subject, time_point now);

 private:
  struct repeated {
    time_point written;
    time_point seen;
    std::chrono::seconds pause = pause_least; ///< time until the next line
  };
  struct lines_of_kind {
    std::map<std::string, repeated, std::less<>> subjects;
    time_point second;             ///< the start of the current second
    std::size_t new_in_second = 0; ///< new subjects in the current second
    time_point rested_at;          ///< from then on, a whole burst is allowed again
    std::uint64_t left_out = 0;

    [[nodiscard]] bool admits(std::string_view subject, time_point now);
    [[nodiscard]] bool admits_new(std::string_view subject, time_point now);
  };

  std::mutex mutex_; // protects all members; only held for a look-up in a small map
  std::map<std::string, lines_of_kind, std::less<>> kinds_;
};

} // namespace quorumd::telemetry
