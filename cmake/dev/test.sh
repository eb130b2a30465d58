# ./dev test, sim, soak, explore, timing, fuzz, upgrade and kubernetes.

# run_ctest TYPE [CTEST OPTIONS]: without a terminal it omits tests that passed. With FORBID_SKIPS, a skipped test fails.
run_ctest() {
  local type=$1 report=$PWD/build/$1/results.xml
  shift
  if quiet; then
    ctest --preset "$type" -j "$(nproc)" --output-junit "$report" "$@" |
      grep -vE '^ +Start +[0-9]+:|^ *[0-9]+/[0-9]+ +Test +#.* Passed ' || return
  else
    ctest --preset "$type" --progress -j "$(nproc)" --output-junit "$report" "$@" || return
  fi
  [ -z "${FORBID_SKIPS:-}" ] || cmake/refuse_skips "$report"
}

# Tests of whole clusters mostly wait, so the other tests compile meanwhile, at the lowest priority.
test_quick() {
  local failed=() builder
  install_packages "${test_packages[@]}"
  build_type release quorumd test_cluster
  chrt --idle 0 ./dev build all >build/release/build.log 2>&1 &
  builder=$!
  stage "Testing one whole cluster for each feature"
  run_ctest release -L '^quick$' || failed+=(clusters)
  stage "Building the other tests"
  follow_build $builder build/release/build.log || die "the build of the tests failed"
  stage "Testing units and the simulator"
  run_ctest release -LE '^(long|quick)$' || failed+=(units)
  [ ${#failed[@]} -eq 0 ] || die "tests failed in: ${failed[*]}"
  say "Left out, for ./dev test --all: the sanitizers, the deliberate bugs, the check of the package, and these tests"
  ctest --test-dir build/release -N -L '^long$' 2>/dev/null | sed -nE 's/^ *Test +#[0-9]+: //; T; s/_NOT_BUILT//; p' |
    awk -F / '/ / { cases[$1]++; next } { printf "%s ", $0 }
              END { for (c in cases) printf "\n%d further cases of %s", cases[c], c; print "" }' | fold -s -w 120 >&2
  stage "The tests passed"
}

# test_mutants [CTEST OPTIONS]: the tests that must find the deliberate bugs.
test_mutants() {
  local targets
  build_type mutants build.ninja
  read -ra targets <<<"$(cmake/test_targets build/mutants '/mutant: ')"
  [ ${#targets[@]} -gt 0 ] || die "cmake/test_targets finds no case named 'mutant: ...'"
  build_type mutants mutant_tests "${targets[@]}"
  run_ctest mutants "$@"
}

# test_recent SECONDS. A build that the time cuts short is left out; a test that has begun runs to its end.
test_recent() {
  local deadline=$((SECONDS + $1)) type options programs target status ran=() left=() failed=()
  for type in asan-quick tsan-quick; do
    options=()
    [ $type = asan-quick ] || options=(--pool)
    build_type $type build.ninja
    programs=$(tests/touched_programs "build/$type" "${options[@]}")
    for target in $programs; do
      [[ $target != test_sim* ]] || continue # whole nodes are too slow without optimization
      status=124
      if [ $SECONDS -lt $deadline ]; then
        limit=(timeout --foreground --signal INT $((deadline - SECONDS)))
        status=0
        build_type $type "$target" || status=$?
        limit=()
      fi
      case $status in
        0) ran+=("$type:$target")
           run_ctest $type -L "^$target\$" || failed+=("$type:$target") ;;
        124) left+=("$type:$target") ;;
        *) failed+=("$type:$target") ;;
      esac
    done
  done
  say "Ran under a sanitizer: ${ran[*]:-nothing}"
  say "Left out for lack of time: ${left[*]:-nothing}. Left out too: the simulator, and what no recent commit touches"
  [ ${#failed[@]} -eq 0 ] || die "tests failed in: ${failed[*]}"
}

# Unit tests run in the builds with sanitizers only. Tests of whole clusters mostly wait, so those builds compile
# meanwhile, at the lowest priority. --suites omits the package and the upgrades, which are steps of their own in a release.
test_everything() {
  local failed=() builder commit
  setup_clients
  tests/resume begin
  build_type release all long_tests
  chrt --idle 0 sh -c "./dev build --type asan && ./dev build --type tsan pool_tests &&
                       ./dev build --type recording ${recorders[*]}" >build/sanitizers.log 2>&1 &
  builder=$!
  stage "Testing whole clusters and real clients"
  tests/resume ctest build/release -L '^cluster$' || failed+=(clusters)
  stage "Testing the simulator, and what a sanitizer would slow down"
  tests/resume ctest build/release -LE '^(unit|fuzz|cluster|part)$' || failed+=(release)
  stage "Building with sanitizers"
  follow_build $builder build/sanitizers.log || die "the builds with sanitizers failed"
  stage "Testing asan: all other tests"
  tests/resume ctest build/asan -LE '^(cluster|heavy)$' || failed+=(asan)
  stage "Testing tsan: tests with several threads"
  tests/resume ctest build/tsan -L '^pool$' || failed+=(tsan)
  stage "Testing that the deliberate bugs are found"
  tests/resume run ./dev test --mutants || failed+=(mutants)
  if [ "$1" = --all ]; then
    stage "Testing the package and upgrades"
    [ "$system" != debian-12 ] || tests/resume run ./dev package --check || failed+=(package)
    for commit in "${released[@]}"; do tests/resume run ./dev upgrade "$commit" || failed+=("upgrade:$commit"); done
  fi
  slowest release asan tsan
  [ ${#failed[@]} -eq 0 ] || die "tests failed in: ${failed[*]}"
  tests/resume end
  stage "Every test passed"
}

# slowest TYPE ...: the slowest steps of these builds and their slowest tests, in seconds.
slowest() {
  local type
  say "The slowest steps and tests, in seconds"
  for type in "$@"; do
    awk -v type="$type" 'NF == 5 { printf "%6.0f  %s build: %s\n", ($2 - $1) / 1000, type, $4 }' "build/$type/.ninja_log" |
      sort -rn | sed -n 1,8p
    awk -v type="$type" '$NF + 0 > 0 && $NF < 10000 && NF > 2 { s = $NF; NF -= 2; printf "%6.0f  %s test: %s\n", s, type, $0 }' \
      "build/$type/Testing/Temporary/CTestCostData.txt" | sort -rn | sed -n 1,8p
  done
}

cmd_test() {
  local type=release rest=() name="" targets=()
  cmd_setup
  case ${1:-} in
    '') test_quick; return ;;
    --recent) [[ ${2:-0} =~ ^[0-9]+$ ]] || die "test --recent $2: expected seconds"
              test_recent "${2:-86400}"; return ;;
    --mutants) test_mutants "${@:2}"; return ;;
    --all | --suites) test_everything "$1"; return ;;
  esac
  while [ $# -gt 0 ]; do
    case $1 in
      --type) type=$(type_named "${2:-}"); shift 2 ;;
      --list) rest+=(-N); shift ;;
      -R) name=${2:?-R needs a name or a regular expression}; rest+=(-R "$2"); shift 2 ;;
      *) rest+=("$1"); shift ;;
    esac
  done
  if [ "$type" = tsan ]; then
    build_type tsan pool_tests
    run_ctest tsan "${rest[@]}"
  else
    if [ -n "$name" ]; then
      build_type "$type" build.ninja
      read -ra targets <<<"$(cmake/test_targets "build/$type" "$name")"
    fi
    [ ${#targets[@]} -gt 0 ] || targets=(all test_cluster long_tests)
    build_type "$type" "${targets[@]}"
    run_ctest "$type" "${rest[@]}"
  fi
}

# run_program NAME [--type TYPE] [OPTIONS]: builds the program and executes it.
run_program() {
  local name=$1 type=release program
  shift
  [[ " $*" != *" --mutant"* ]] || type=mutants
  if [ "${1:-}" = --type ]; then
    type=$(type_named "${2:-}")
    shift 2
  fi
  cmd_setup
  build_type "$type" "$name"
  program=$(find "build/$type" -name "$name" -type f -perm -u+x -print -quit)
  exec "$program" "$@"
}

# A guided sweep needs a build that counts branches.
cmd_sim() {
  if [[ " $* " == *" --guided "* && "${1:-}" != --type ]]; then
    run_program quorumd_sim --type guided "$@"
  else
    run_program quorumd_sim "$@"
  fi
}

cmd_soak() {
  cmd_setup etcd
  install_packages "${test_packages[@]}"
  [[ -n ${QUORUMD_BIN:-} || " $* " == *" --program"[\ =]* ]] || build_type release quorumd
  exec /usr/bin/python3 -W ignore -B tests/soak/soak.py "$@"
}

cmd_explore() { run_program quorumd_explore "$@"; }
cmd_timing() {
  [ "$*" != train ] || set -- train daemon/node/raft/timing/learned_margins.hpp
  run_program quorumd_timing "$@"
}

fuzz_targets=(core wire store snapshot log config lines txn json http2 token names join bolt hotstuff batch)

# Runs one target until it is stopped, or all of them for a minute. The next run continues with the found inputs.
cmd_fuzz() {
  local targets=("${fuzz_targets[@]}") seconds=60 target corpus failed=()
  case ${1:-} in
    --smoke) shift ;;
    "" | -*) die "fuzz: --smoke (a minute each) or one of: ${fuzz_targets[*]}" ;;
    *) targets=("$1") seconds=0 && shift
       [[ " ${fuzz_targets[*]} " == *" ${targets[0]} "* ]] || die "fuzz: unknown target ${targets[0]}; targets: ${fuzz_targets[*]}" ;;
  esac
  cmd_setup
  build_type fuzz fuzz_seeds "${targets[@]/%/_fuzz}"
  build/fuzz/tests/fuzz/fuzz_seeds build/fuzz/corpus
  mkdir -p build/fuzz/corpus/config && cp -n config/quorumd.example.yaml build/fuzz/corpus/config/
  for target in "${targets[@]}"; do
    corpus=build/fuzz/corpus/$target
    mkdir -p "$corpus" build/fuzz/found
    [ ! -d "tests/fuzz/corpus/$target" ] || cp -rn "tests/fuzz/corpus/$target/." "$corpus"
    say "Fuzzing $target"
    "build/fuzz/tests/fuzz/${target}_fuzz" -max_total_time="$seconds" -timeout=20 -rss_limit_mb=2048 -verbosity=0 \
      -print_final_stats=1 "-artifact_prefix=build/fuzz/found/$target-" "$@" "$corpus" || failed+=("$target")
  done
  [ ${#failed[@]} -eq 0 ] || die "fuzz: ${failed[*]} failed; add the input from build/fuzz/found to tests/fuzz/corpus"
}

# Clusters roll forward from 0.5.0 and 0.7.0. The other formats in docs/disk-format.md have fixtures.
released=(411709e7bbde 7bfdd5317653)

# build_old COMMIT: builds build/old/COMMIT with its own ./dev. That installs Debian's clang and CMake beside today's
# tools, and removes no package.
build_old() {
  local path=$PATH
  [ -d "build/old/$1" ] || git worktree add --force --detach "build/old/$1" "$1" >/dev/null
  ! grep -q '^cmake_minimum_required(VERSION 3' "build/old/$1/CMakeLists.txt" || path=/usr/bin:$PATH # Debian's CMake
  # Optimizing would take most of this test's time. ccache does not see clang's variable, so it must keep nothing.
  (cd "build/old/$1" && PATH=$path CCACHE_DISABLE=1 CCC_OVERRIDE_OPTIONS='#O0 x-g1' ./dev build quorumd)
}

cmd_upgrade() {
  local name commit
  cmd_setup
  install_packages "${test_packages[@]}"
  build_type release quorumd test_cluster
  for name in "${@:-${released[@]}}"; do
    commit=$(git rev-parse --verify --quiet "$name^{commit}") ||
      die "upgrade: commit $name is missing: a shallow clone needs 'git fetch --unshallow'"
    export QUORUMD_OLD_PROGRAM=$PWD/build/old/$commit/build/release/quorumd QUORUMD_BIN=$PWD/build/release/quorumd
    [ -x "$QUORUMD_OLD_PROGRAM" ] || build_old "$commit"
    say "Upgrading from $(git log -1 --format='%h %s' "$commit")"
    build/release/tests/cluster/test_cluster --source-file='*upgrade_test*'
    git merge-base --is-ancestor 411709e7bbde "$commit" || continue # 0.5.0 has keyspaces, sites and HotStuff
    /usr/bin/python3 -W ignore -B tests/clients/upgrade_test.py
    /usr/bin/python3 -W ignore -B tests/clients/runbooks_test.py Upgrades
  done
}

cmd_kubernetes() {
  cmd_setup clients
  build_type release quorumd
  local programs
  if [ -n "${KUBE_BIN:-}" ]; then
    programs=$KUBE_BIN
  elif command -v micromamba >/dev/null; then
    programs=$PWD/build/kubernetes-1.34/bin
  else
    programs=build/kubernetes
    say "Using Kubernetes 1.20 from Debian's source. For a current one, install micromamba or set KUBE_BIN"
    tests/kubernetes/build_apiserver $programs
  fi
  [[ -x $programs/kube-apiserver && -x $programs/kubectl ]] || die "$programs must contain kube-apiserver and kubectl"
  PYTHONPATH=tests/clients TMPDIR=$PWD/build exec /usr/bin/python3 -uB tests/kubernetes/trial.py "$programs" "$@"
}
