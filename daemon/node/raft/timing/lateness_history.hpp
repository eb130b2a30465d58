#pragma once

#include "daemon/node/raft/timing/timing_options.hpp"
#include "daemon/protocol/timing_report.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace quorumd::node {

/// Remembers for a day how late another member was heard. Each second is one sample, with its largest lateness. So a
/// busy line, with many messages on time, looks no better than an idle one. Takes 8 KiB and allocates nothing.
///
/// Times count from any beginning, and never go back.
class lateness_history {
 public:
  lateness_history(micros now, micros minute, const configured_timers& configured);

  struct sample {
    micros lateness{};
    micros silence{};   ///< since the message before
    bool alarm = false; ///< the silence reached the advised patience
  };
  /// Returns whether the lateness is the largest of the last ten minutes.
  bool add(micros now, const sample& s);
  /// Forgets samples that are too old by now.
  void advance(micros now);

  [[nodiscard]] line_features features() const;
  [[nodiscard]] client::line_report report() const;

 private:
  static constexpr std::size_t buckets = 112; ///< at most an eighth wide, up to a minute
  static constexpr std::size_t timeouts = 9;  ///< that alarms are counted for

  struct hour {
    std::array<std::uint16_t, buckets> seconds{};
    std::array<std::uint32_t, timeouts> alarms{};
    std::uint32_t advised_alarms = 0;
    micros largest{};
    micros longest_silence{};
  };

  void end_second();
  void find_percentile();
  [[nodiscard]] hour& this_hour() { return hours_[static_cast<std::size_t>(second_ / 3600) % hours_.size()]; }

  micros second_length_;
  micros tick_;
  std::array<micros, timeouts> timeouts_;
  std::int64_t second_;                      ///< the number of the current one
  micros in_second_{-1};                     ///< its largest lateness; negative: it has no sample
  std::array<micros, 11> minutes_{};         ///< the largest lateness of the current minute, and of the ten before
  micros largest_{};                         ///< among minutes_
  std::array<hour, 25> hours_{};             ///< the current one, and the 24 before
  std::array<std::uint32_t, buckets> day_{}; ///< the sum over hours_
  std::uint32_t seconds_ = 0;                ///< the sum over day_
  micros percentile_{};
};

} // namespace quorumd::node
