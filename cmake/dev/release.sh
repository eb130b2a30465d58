# ./dev release and seeds: the checks of a release, as steps that tests/resume remembers.

# The seeds of one step of the simulator, and the minutes of one step of the soak. An interruption loses one step.
sim_step_seeds=500
soak_step_minutes=10

# first_seed COMMIT: the first of 10,000 seeds that no test has, and that another commit is unlikely to get.
first_seed() { echo $(((16#${1:0:7} + 100) * 10000)); }

# release_steps FIRST_SEED: prints each step's name, its inputs, and its command. The inputs are `all` files, or the `code`:
# all but Markdown, which neither the simulator nor the soak reads.
release_steps() {
  local i first commit debian
  echo "lint all ./dev lint"
  echo "tidy all ./dev tidy"
  echo "tests all FORBID_SKIPS=1 ./dev test --suites"
  for commit in "${released[@]}"; do echo "upgrade-${commit:0:8} all ./dev upgrade $commit"; done
  echo "packages all ./dev package --check"
  for debian in 12 13; do echo "bare-$debian all ./dev bare $debian"; done
  for ((i = 0; i < 10000 / sim_step_seeds; i++)); do
    first=$(($1 + i * sim_step_seeds))
    echo "seeds-$((i + 1)) code ./dev seeds $first $((first + sim_step_seeds - 1))"
  done
  for ((i = 0; i < 120 / soak_step_minutes; i++)); do
    echo "soak-$((i + 1)) code ./dev soak --seed $(($1 / 100 + i)) --minutes $soak_step_minutes"
  done
}

# cmd_seeds FIRST LAST. A sweep of 100 seeds or more also fails if it lacks a rare event. One of a release's many ranges
# would do so by chance, and then at every attempt. So these sweeps are shorter, and the test sim/sweep demands the events.
cmd_seeds() {
  local first last failed=()
  [[ $* =~ ^[1-9][0-9]*\ [1-9][0-9]*$ && $1 -le $2 ]] || die "seeds $*: expected the first and the last seed"
  cmd_setup
  build_type release quorumd_sim
  for ((first = $1; first <= $2; first = last + 1)); do
    last=$((first + 49 < $2 ? first + 49 : $2))
    build/release/tests/sim/quorumd_sim --seeds "$first..$last" || failed+=("$first..$last")
  done
  [ ${#failed[@]} -eq 0 ] || die "the simulator failed in the seeds ${failed[*]}"
}

cmd_release() {
  local code first
  code=$(tests/resume commit code)
  first=$(first_seed "$code")
  say "Commit ${code:0:12} has the last change of the code. Its seeds begin at $first"
  # These would let a step test another program, other settings, or less.
  unset "${!QUORUMD_@}" "${!CLUSTER_@}" CI ETCD SEED SEEDS ROUNDS STEPS KEYS CHANGES CUT_EVERY
  export IN_RELEASE=1
  export RESUME_JOURNAL=build/checks/passed # ./dev test --all may have run with those
  exec tests/resume steps "$(release_steps "$first")" "$@"
}
