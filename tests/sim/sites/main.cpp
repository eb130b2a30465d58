#include "tests/sim/seed_program.hpp"
#include "tests/sim/sites/sites_run.hpp"

#include <array>

int main(int count, char** words) {
  using namespace quorumd;
  static constexpr std::array bugs{
      bug::mark_apart,    bug::jump_unconditional, bug::resume_late,      bug::forget_deletions, bug::part_as_whole,
      bug::as_of_arrival, bug::as_of_own_clock,    bug::as_of_stale_read, bug::good_too_early,   bug::range_passes_copy,
      bug::marks_echo,    bug::follow_wiped_home,  bug::skip_proof};
  return sim::run_seed_program({"quorumd_sites: a centre and two sites, with random faults", sim::run_sites, bugs},
                               {words + 1, words + count});
}
