# ./dev test, sim, soak, explore, timing, fuzz, upgrade and kubernetes.

# run_ctest TYPE [CTEST OPTIONS]: without a terminal it omits tests that passed. With FORBID_SKIPS, a skipped test fails.
# If `durations` names a file, each test's seconds and name are appended to it.
durations=''
run_ctest() {
  local type=$1 report=$PWD/build/$1/results.xml status=0
  shift
  rm -f "$report"
  if quiet; then
    ctest --preset "$type" -j "$(nproc)" --output-junit "$report" "$@" |
      grep -vE '^ +Start +[0-9]+:|^ *[0-9]+/[0-9]+ +Test +#.* Passed ' || status=$?
  else
    ctest --preset "$type" --progress -j "$(nproc)" --output-junit "$report" "$@" || status=$?
  fi
  [[ -z $durations || ! -e $report ]] ||
    sed -nE 's/^\s*<testcase name="([^"]*)".* time="([^"]*)".*/\2\t\1/p' "$report" >>"$durations"
  [ $status -eq 0 ] || return $status
  [ -z "${FORBID_SKIPS:-}" ] || cmake/refuse_skips "$report"
}

# run_clusters CTEST OPTIONS: a CPU has three slots, and tests/weights.cmake says which tests take more than one.
run_clusters() { run_ctest release -j $((3 * $(nproc))) --no-tests=error "$@"; }
run_units() { run_ctest release --no-tests=error -LE '^(long|quick)$'; }

# Tests of whole clusters mostly wait, so the other tests compile meanwhile, at the lowest priority.
test_quick() {
  local failed=() builder
  install_packages "${test_packages[@]}"
  build_type release quorumd test_cluster
  chrt --idle 0 ./dev build all >build/release/build.log 2>&1 &
  builder=$!
  stage "Testing one whole cluster for each feature"
  run_clusters -L '^quick$' || failed+=(clusters)
  stage "Building the other tests"
  follow_build $builder build/release/build.log || die "the build of the tests failed"
  stage "Testing units and the simulator"
  run_units || failed+=(units)
  [ ${#failed[@]} -eq 0 ] || die "tests failed in: ${failed[*]}"
  say "Left out, for ./dev gate and ./dev search: the package, the upgrade, the sanitizers, the deliberate bugs, and these tests"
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
    [ $SECONDS -lt $deadline ] || { left+=("$type"); continue; }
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

cmd_test() {
  local type=release rest=() name="" targets=()
  cmd_setup
  case ${1:-} in
    '') test_quick; return ;;
    --recent) [[ ${2:-0} =~ ^[0-9]+$ ]] || die "test --recent $2: expected seconds"
              test_recent "${2:-86400}"; return ;;
    --mutants) test_mutants "${@:2}"; return ;;
    --all) die "test --all: ./dev gate and ./dev search run every test" ;;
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
  cmd_setup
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

# 0.8.0, the oldest peer. The earlier formats in docs/disk-format.md have fixtures.
oldest_peer=8c3b5831
old_program=$PWD/build/old/$oldest_peer/build/quorumd

# Optimizing would take most of the time, and the build type None has no such options.
build_old() {
  local sources=build/old/$oldest_peer
  [ ! -x "$old_program" ] || return 0
  git cat-file -e "$oldest_peer^{commit}" || die "commit $oldest_peer is missing: a shallow clone needs 'git fetch --unshallow'"
  say "Building $sources"
  rm -rf "$sources"
  git clone -q --shared --no-checkout . "$sources"
  git -C "$sources" checkout -q --detach $oldest_peer
  cmake -S "$sources" -B "$sources/build" -G Ninja -DCMAKE_BUILD_TYPE=None >/dev/null
  NINJA_STATUS='[%f/%t after %e s] ' ninja -C "$sources/build" -j "$(jobs_max)" quorumd | thin_progress
}

cmd_upgrade() {
  local old=${QUORUMD_OLD_PROGRAM:-} failed=()
  [ $# -eq 0 ] || die "upgrade $*: expected nothing. QUORUMD_OLD_PROGRAM may name another program than that of $oldest_peer"
  [[ -z $old || -f $old && -x $old ]] || die "upgrade: QUORUMD_OLD_PROGRAM=$old is not a program"
  unset QUORUMD_OLD_PROGRAM # quorumd would refuse it as an unknown setting
  cmd_setup
  install_packages "${test_packages[@]}"
  build_type release quorumd test_cluster
  [ -n "$old" ] || build_old
  old=$(readlink -f "${old:-$old_program}")
  say "Upgrading from $("$old" version | sed -n 1p)"
  export QUORUMD_OLD_PROGRAM=$old QUORUMD_BIN=$PWD/build/release/quorumd
  build/release/tests/cluster/test_cluster --source-file='*upgrade_test*' || failed+=(cluster/upgrade)
  /usr/bin/python3 -W ignore -B tests/clients/upgrade_test.py || failed+=(clients/upgrade)
  /usr/bin/python3 -W ignore -B tests/clients/runbooks_test.py Upgrades || failed+=(clients/runbooks)
  [ ${#failed[@]} -eq 0 ] || die "the upgrade failed in: ${failed[*]}"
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
