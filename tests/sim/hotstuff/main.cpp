#include "tests/sim/hotstuff/hotstuff_run.hpp"
#include "tests/sim/seed_program.hpp"

#include <array>

int main(int count, char** words) {
  using namespace quorumd;
  static constexpr std::array bugs{bug::count_batch_twice, bug::time_on_one_word, bug::snapshot_on_one_word,
                                   bug::digest_without_ledger, bug::foreign_caller};
  return sim::run_seed_program(
      {"quorumd_hotstuff_sim: a HotStuff cluster with a lying member and random faults", sim::run_hotstuff, bugs},
      {words + 1, words + count});
}
