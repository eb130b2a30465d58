#pragma once

#include "daemon/replication/standby/standby_client.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::standby {

/// Compares the standby's keys with the source's, in every field.
class verifier {
 public:
  /// The revision at which the source is read.
  enum class source_at : std::uint8_t {
    same,  ///< the standby's
    later, ///< its current one, because that is compacted. Only what has not changed since can be compared
  };

  verifier(mirror::remote& source, standby_client& target)
      : source_(source)
      , target_(target) {}

  /// Compares the next page if that is due, and notes the end of a round in the report. Throws `stopped` at a
  /// difference. With `hurries`, a page is always due.
  void advance(bool hurries);
  [[nodiscard]] coro::time_point due() const { return due_; }
  /// Drops the round in progress.
  void restart() { next_key_.reset(); }

  /// The first key that differs, if any.
  [[nodiscard]] std::optional<std::string> compare_all(source_at when);
  [[nodiscard]] std::optional<std::string> compare_key(const std::string& key);

 private:
  struct verdict {
    std::optional<std::string> different{};
    std::optional<std::string> next_key{}; ///< nothing: the range has ended
  };
  [[nodiscard]] verdict compare_page(const std::string& from, const std::string& end, source_at when);

  mirror::remote& source_;
  standby_client& target_;
  std::optional<std::string> next_key_; ///< nothing: between two rounds
  revision round_began_;
  coro::time_point due_;
};

} // namespace quorumd::standby
