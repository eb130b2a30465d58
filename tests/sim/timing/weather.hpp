#pragma once

#include "coro/clock.hpp"
#include "tests/sim/prng.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// The families of weather. They are models, not recordings.
enum class climate : std::uint8_t {
  calm,
  bursts,    ///< Gilbert-Elliott: a link loses most segments for a short while
  satellite, ///< a link changes its satellite every 15 s, with a gap and another delay
  radio,     ///< a link's buffer fills for seconds, and its radio sometimes sends nothing
  starved,   ///< a machine gets no processor for a while
  disk,      ///< a disk is slow for seconds
  narrow,    ///< a member is away, and then needs a snapshot over a narrow line
};
inline constexpr std::array<std::string_view, 7> climate_names{"calm",    "bursts", "satellite", "radio",
                                                               "starved", "disk",   "narrow"};

struct weather_options {
  climate kind = climate::calm;
  std::int64_t haste = 1; ///< divides the time between two spells, for short runs
  bool daily = false;     ///< spells are frequent only during some hours of each day
};

/// A period of trouble. Times count from the beginning of the weather.
struct spell {
  coro::duration begin{};
  coro::duration end{};
  std::uint64_t loss_per_mille = 0;
  coro::duration delay{};
};

/// The course of delay, jitter and loss on the lines between hosts 1 to n, and the trouble of their machines. Each host
/// has a link with a course of its own, and a line passes two links. So the trouble of a leader's link meets all its
/// followers at once.
class weather {
 public:
  weather(weather_options o, std::uint64_t hosts, prng p);

  /// The time until a segment that leaves now arrives. TCP sends a lost one again after two round trips, and then after
  /// timeouts that double. The caller must hold up the later segments.
  [[nodiscard]] coro::duration transit(std::uint64_t from, std::uint64_t to, coro::duration now);
  /// The same for the first segment of a connection, which is sent again only after a second.
  [[nodiscard]] coro::duration dial(std::uint64_t from, std::uint64_t to, coro::duration now);
  /// The first trouble of the host's machine that ends after now. The climate says what it is.
  [[nodiscard]] spell machine_trouble(std::uint64_t host, coro::duration now);
  [[nodiscard]] climate kind() const { return options_.kind; }

 private:
  /// Spells in order, without overlaps.
  struct course {
    std::vector<spell> spells;
    std::size_t near = 0; ///< the result of the last search

    [[nodiscard]] const spell* next(coro::duration now);
    [[nodiscard]] const spell* at(coro::duration now);
  };
  struct link {
    prng random;
    coro::duration drawn_to{};
    course gaps{};   ///< loss, or with no loss: segments wait for the end
    course swells{}; ///< more delay
    course machine{};
  };
  struct passage {
    coro::duration takes{};
    bool lost = false;
  };

  [[nodiscard]] link& drawn(std::uint64_t host, coro::duration now);
  void draw_episode(link& l);
  [[nodiscard]] passage pass(std::uint64_t host, coro::duration now);
  [[nodiscard]] coro::duration deliver(std::uint64_t from, std::uint64_t to, coro::duration now, bool first_segment);

  weather_options options_;
  prng random_;
  // The seed decides how hard this weather is.
  coro::duration delay_{}; ///< for one link
  coro::duration jitter_{};
  std::uint64_t loss_per_100k_ = 0;
  coro::duration between_{}; ///< the mean time between two episodes of a link
  coro::duration length_{};  ///< their typical length
  coro::duration bad_from_{};
  coro::duration bad_for_{};
  std::vector<link> links_;
};

} // namespace quorumd::sim
