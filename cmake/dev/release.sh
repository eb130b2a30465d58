# ./dev gate, search, release and seeds: the checks of a release.

# ---- The record. Each result is a ref refs/checks/NAME/TIME-passed or TIME-failed that points to the checked commit.
# Refs travel by push and fetch, and these never change, so the workflow's jobs cannot conflict.

# A search counts for a commit that is at most this much younger.
search_days=14

# begin_check NAME: sets `checked`, `first_seed` and `logs`.
begin_check() {
  [ -z "$(git status --porcelain)" ] || die "$1 checks a commit. Commit or remove these changes:"$'\n'"$(git status --short)"
  checked=$(git rev-parse HEAD)
  first_seed=$(((16#${checked:0:7} + 100) * 10000)) # no test has these, and another commit is unlikely to get them
  logs=build/$1
  rm -rf "$logs"
  mkdir -p "$logs"
  durations=$PWD/$logs/tests.tsv
  touch "$durations" "$logs/steps.tsv"
  # These would let a step test another program, other settings, or less.
  unset "${!QUORUMD_@}" "${!CLUSTER_@}" CI ETCD SEED SEEDS ROUNDS STEPS KEYS CHANGES CUT_EVERY
  export IN_RELEASE=1 FORBID_SKIPS=1
}

# step NAME COMMAND ...: runs the command, and records its seconds and its outcome. Bash would ignore the command's
# errors in a condition, so this function always succeeds, and has_failed tells the outcome.
step() {
  local began=$SECONDS state=passed
  stage "Step $1"
  set +e
  (set -e; "${@:2}") </dev/null 2>&1 | tee "$logs/$1.log"
  [ "${PIPESTATUS[0]}" -eq 0 ] || state=failed
  set -e
  printf '%s\t%s\t%s\n' $((SECONDS - began)) $state "$1" >>"$logs/steps.tsv"
}
has_failed() { grep -q $'\tfailed\t' "$logs/steps.tsv"; }

# end_check NAME MINUTES: prints the durations, and records the result.
end_check() {
  local result=passed
  ! has_failed || result=failed
  if [ -s "$durations" ]; then
    say "The slowest tests, in seconds. $logs/tests.tsv has all"
    sort -rg "$durations" | awk -F '\t' 'NR <= 15 { printf "%6.0f  %s\n", $1, $2 }'
  fi
  say "The steps, in seconds. Their logs are in $logs"
  sort -rn "$logs/steps.tsv" | awk '{ printf "%6d  %s  %s\n", $1, $2, $3 }'
  [[ $(git rev-parse HEAD) = "$checked" && -z $(git status --porcelain) ]] || die "the sources have changed, so this run does not count"
  git update-ref "refs/checks/$1/$(date -u +%Y%m%dT%H%M%S.%N)-$result" "$checked"
  say "$1 has $result on commit ${checked:0:12} after $(((SECONDS + 59) / 60)) minutes. Its budget is $2"
  [ $result = passed ]
}

# state_of NAME FOR-EACH-REF OPTION: the last result among those commits, and its commit.
state_of() {
  local ref commit made
  read -r ref commit made < <(git for-each-ref "$2" --sort=-refname --count=1 \
    --format='%(refname) %(objectname:short=12) %(committerdate:unix)' "refs/checks/$1/") || { echo missing; return; }
  [[ $ref == *-failed ]] || (($(git log -1 --format=%ct) - made <= search_days * 86400)) || ref=stale
  echo "${ref##*-} $commit"
}

# ---- The gate

# meanwhile FUNCTION: runs its steps at the lowest priority, while the tests in the foreground wait for their clusters.
meanwhile() {
  set -m # gives it a process group
  (chrt --idle -p 0 $BASHPID; "$1") >/dev/null 2>&1 &
  background=$!
  set +m
  trap 'kill -- -$background 2>/dev/null || true' EXIT
}
await_background() {
  stage "Waiting for the steps in the background"
  wait $background
  trap - EXIT
}

# It installs everything first, because apt cannot run in two steps at once.
gate_setup() {
  cmd_setup ci
  setup_clients
  setup_linters
  install_packages file debootstrap systemd-container
}
further_builds() {
  step build-units build_type release all
  step build-old build_old
}
gate_seeds() { step seeds cmd_seeds $((first_seed - 200)) $((first_seed - 1)); }

# shellcheck disable=SC2120 # the dispatcher passes the arguments
cmd_gate() {
  [ $# -eq 0 ] || die "gate $*: expected nothing"
  begin_check gate
  step setup gate_setup
  has_failed || step lint cmd_lint
  has_failed || step build build_type release quorumd test_cluster client_tests quorumd_pages quorumd_shared
  if ! has_failed; then
    meanwhile further_builds
    step clusters run_clusters -L '^cluster$' -E '^bench/'
    await_background
    step upgrade cmd_upgrade
    step units run_units
    step soak cmd_soak --seed $((first_seed / 100)) --minutes 6
    # The tuned build takes two more builds of the program, so a search checks its packages.
    step package make_packages release "$logs/package" --check
    meanwhile gate_seeds
    step debian-12 cmd_bare 12 "$logs/package"
    await_background
  fi
  end_check gate 120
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

# ---- The searches. Each ends within an hour from nothing on two CPUs. If one takes longer, give it more pieces.

searches=(asan-units asan-sim tsan mutants-units mutants-sim fuzz-{1..2} seeds-{1..5} sweep long-sim long-units benchmarks
  soak-{1..3} tidy-{1..4} tuned-package)

# piece_of NAME: reads lines, and prints that piece's share of them.
piece_of() {
  local pieces
  pieces=$(printf '%s\n' "${searches[@]}" | grep -c "^${1%-*}-[0-9]")
  awk -v piece="${1##*-}" -v pieces="$pieces" '{ lines[NR] = $0 }
    END { for (i = int((piece - 1) * NR / pieces) + 1; i <= int(piece * NR / pieces); i++) print lines[i] }'
}

run_search() {
  local items item failed=()
  cmd_setup
  install_packages "${test_packages[@]}"
  case $1 in
    asan-units)
      build_type asan build.ninja
      mapfile -t items < <(cd build/asan && printf '%s\n' tests/*/CTestTestfile.cmake |
        sed -E '/^tests.(sim|cluster|bench)\//d; s/CTestTestfile.cmake/all/')
      build_type asan quorumd "${items[@]}"
      run_ctest asan --no-tests=error -LE '^(cluster|heavy)$' -E '^sim' ;;
    asan-sim) build_type asan tests/sim/all; run_ctest asan --no-tests=error -LE '^heavy$' -R '^sim' ;;
    tsan) cmd_test --type tsan --no-tests=error ;;
    mutants-units) test_mutants --no-tests=error -E '^sim/mutants$' ;;
    mutants-sim) build_type mutants quorumd_sim; run_ctest mutants --no-tests=error -R '^sim/mutants$' ;;
    fuzz-*)
      mapfile -t items < <(printf '%s\n' "${fuzz_targets[@]}" | piece_of "$1")
      for item in "${items[@]}"; do ./dev fuzz "$item" -max_total_time=120 || failed+=("$item"); done
      [ ${#failed[@]} -eq 0 ] || die "these fuzzers failed: ${failed[*]}" ;;
    seeds-*)
      mapfile -t items < <(seq $first_seed $((first_seed + 9999)) | piece_of "$1")
      cmd_seeds "${items[0]}" "${items[-1]}" ;;
    sweep) build_type release quorumd_sim; run_ctest release --no-tests=error -R '^sim/sweep$' ;;
    long-sim) cmd_test --no-tests=error -L '^long$' -LE '^cluster$' --tests-regex '^sim' -E '^sim/sweep$' ;;
    long-units) cmd_test --no-tests=error -L '^long$' -LE '^cluster$' -E '^sim' ;;
    benchmarks) setup_clients; cmd_test --no-tests=error -L '^long$' --tests-regex '^bench/' ;;
    soak-*) cmd_soak --seed $((first_seed / 100 + ${1##*-})) --minutes 40 ;;
    tidy-*)
      item=$(tidy_sources | piece_of "$1")
      mapfile -t items <<<"$item"
      cmd_tidy "${items[@]}" ;;
    tuned-package) cmd_package --check; cmd_bare 12; cmd_bare 13 ;;
  esac
}

cmd_search() {
  [ $# -gt 0 ] || { printf '%s\n' "${searches[@]}"; return; }
  [[ $# -eq 1 && $1 != *' '* && " ${searches[*]} " == *" $1 "* ]] || die "search $*: expected one of: ${searches[*]}"
  begin_check "search/$1"
  step "$1" run_search "$1"
  end_check "$1" 60
}

cmd_release() {
  local name state open=()
  [[ $* =~ ^(--list)?$ ]] || die "release $*: expected nothing or --list"
  if git remote get-url origin >/dev/null 2>&1; then
    git fetch -q --no-tags origin 'refs/checks/*:refs/checks/*' || die "the results of the workflow could not be fetched from origin"
  fi
  for name in "${searches[@]}"; do
    state=$(state_of "$name" --merged=HEAD)
    printf '%-14s %s\n' "$name" "$state"
    [[ $state == passed* ]] || open+=("$name")
  done
  state=$(state_of gate --points-at=HEAD)
  printf '%-14s %s\n' gate "$state"
  [ $# -eq 0 ] || return 0
  [ ${#open[@]} -eq 0 ] || die "these searches must pass on an ancestor of the last $search_days days: ${open[*]}." \
    "Start the workflow Searches, or run ./dev search NAME"
  [ -z "$(git status --porcelain)" ] || die "a release is a commit. Commit or remove these changes:"$'\n'"$(git status --short)"
  [[ $state == passed* ]] || cmd_gate
  say "Commit $(git rev-parse --short=12 HEAD) is ready for its tag"
}
