#pragma once

#include "tests/sim/standby/command_process.hpp"
#include "tests/sim/standby/place.hpp"

#include <list>
#include <span>

namespace quorumd::sim {

/// Moves a tenant to the other place again and again, with the real commands. It learns of a promotion only from their
/// results. The processes of earlier moves may live on.
class move_operator {
 public:
  enum class style : std::uint8_t {
    idle,
    careless, ///< runs a second replicator, aborts promotions, and kills, pauses and cuts off its processes
    follows,
    promotes,
    aborts, ///< until an abort has succeeded, and then it is idle
  };

  move_operator(cluster& main, std::span<const place, 2> places);

  /// Also kills all its processes, because they may know only former members.
  void set_style(style s);
  [[nodiscard]] bool is_idle() const { return style_ == style::idle; }
  [[nodiscard]] std::uint64_t moves() const { return moves_; }
  /// Kills all its processes, and runs the scheduler until they have ended.
  void shut_down();

 private:
  enum class command : std::uint8_t { run, promote, abort };
  struct started {
    command what;
    std::uint64_t move; ///< the number of moves before
    std::unique_ptr<command_process> process;
  };

  void act();
  void strike();
  [[nodiscard]] bool runs(command c) const;
  void start(command c);
  void carry_out(command_process& p, command c, std::uint64_t move);

  cluster& main_;
  scheduler& clock_ = main_.clock();
  const std::span<const place, 2> places_;
  prng random_ = clock_.random().fork(10'501);
  const std::uint64_t strikes_per_mille_ = random_.pick(std::array<std::uint64_t, 3>{10, 40, 150});
  style style_ = style::idle;
  bool is_acting_ = false; ///< act() is on the agenda
  std::uint64_t moves_ = 0;
  host_id next_host_ = 1000;
  std::list<started> started_;
};

} // namespace quorumd::sim
