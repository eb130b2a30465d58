#include "tests/sim/keyspaces/keyspaces_run.hpp"
#include "tests/sim/seed_program.hpp"

#include <array>

int main(int count, char** words) {
  using namespace quorumd;
  static constexpr std::array bugs{bug::own_delivery_numbers, bug::read_ignores_queue,   bug::snapshot_passes_queue,
                                   bug::install_skips_idle,   bug::forget_idle_leases,   bug::deleted_goes_default,
                                   bug::reply_to_first_group, bug::remove_before_groups, bug::found_group_anew};
  return sim::run_seed_program(
      {"quorumd_keyspaces_sim: a cluster with many keyspaces and random faults", sim::run_keyspaces, bugs},
      {words + 1, words + count});
}
