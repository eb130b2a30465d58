# ./dev bench.

# bench_python SCRIPT [ARGUMENT ...]: executes a script of tests/bench. Its servers keep their data under build.
bench_python() { PYTHONPATH=tests/bench:tests/clients TMPDIR=$PWD/build exec /usr/bin/python3 -uB "tests/bench/$1" "${@:2}"; }

# Published figures are those of the package's program. QUORUMD_BIN names another one. The load generators stay in
# BENCH_BUILD.
use_tuned() {
  [ -n "${QUORUMD_BIN:-}" ] || build_type tuned quorumd
  QUORUMD_BIN=$(realpath -e "${QUORUMD_BIN:-build/tuned/quorumd}")
  export QUORUMD_BIN CLUSTER_PROGRAM=$QUORUMD_BIN BENCH_BUILD=$PWD/build/release
}
tuned() { use_tuned; "$@"; }

# bench_repeat COMMAND [ARGUMENT ...]: for benchmarks that print no spread themselves.
bench_repeat() { bench_python repeat.py "${RUNS:-3}" "$@"; }
bench_runs() {
  [[ " $* " != *" --help "* ]] || bench_python "$@"
  tuned bench_repeat /usr/bin/python3 -B "tests/bench/$1" "${@:2}"
}

# bench_rivals SCRIPT [ARGUMENT ...]
bench_rivals() {
  install_packages "${peer_packages[@]}"
  bench_python "$1" build/release "${@:2}"
}
bench_report() {
  [[ " $* " == *" --no-run "* ]] || use_tuned
  bench_rivals report/report.py "$@"
}
bench_large() { install_packages etcd-server; bench_python peers/large.py build/release "$@"; }
bench_objects() {
  local programs=${KUBE_BIN:-build/kubernetes-1.34/bin}
  [ -x "$programs/kube-scheduler" ] || die "$programs has no kube-scheduler. Run ./dev kubernetes with micromamba, or set KUBE_BIN"
  cmd_setup clients
  PYTHONPATH=tests/clients:tests/kubernetes TMPDIR=$PWD/build exec /usr/bin/python3 -uB tests/bench/peers/real_objects.py "$programs" "$@"
}
bench_sites() { install_packages vde-wirefilter vdeplug; bench_runs sites.py "$@"; }
bench_failover() { FAILOVER_ROUNDS=${1:-20} exec build/release/tests/bench/bench_failover_gap --minimal; }
bench_apart() { APART_MS=${1:-1} exec build/release/tests/bench/bench_members_apart --minimal; }
# The figures are for OpenSSL's defaults. A machine's own configuration may choose much slower curves.
bench_security() { OPENSSL_CONF=/dev/null bench_python security.py; }

# For each benchmark: the targets that it needs, and its command, which gets the user's arguments too.
beside_rivals='quorumd bench_floor bench_peers_load bench_watch_fan bench_rpc'
declare -A benchmarks=(
  [rpc]='bench_rpc: build/release/tests/bench/rpc/bench_rpc'
  [peers]="$beside_rivals: tuned bench_rivals peers/compare.py"
  [limits]="$beside_rivals: tuned bench_rivals peers/limits.py"
  [goals]="$beside_rivals: tuned bench_rivals peers/limits.py" # its earlier name
  [report]="$beside_rivals bench_everyday bench_everyday_floor: bench_report"
  [growth]='quorumd: bench_runs growth.py'
  [everyday]='quorumd bench_everyday bench_everyday_floor: tuned bench_rivals peers/everyday.py'
  [large]='quorumd bench_large: tuned bench_large'
  [objects]='quorumd: bench_objects'
  [archive]='quorumd bench_everyday: tuned bench_python peers/archive.py build/release'
  [sites]='quorumd: bench_sites'
  [hotstuff]='quorumd: bench_runs hotstuff.py'
  [keyspaces]='quorumd bench_keyspaces_load: bench_runs keyspaces.py'
  [move]='quorumd: bench_runs move.py'
  [standby]='quorumd bench_everyday: bench_runs standby.py'
  [security]='quorumd: tuned bench_security'
  [failover]='bench_failover_gap: tuned bench_failover'
  [apart]='bench_members_apart: bench_apart'
  [http2]='bench_http2_share: bench_repeat build/release/tests/bench/bench_http2_share'
  [members]='quorumd: tests/bench/members_under_load build/release'
  [lists]='quorumd: tuned tests/bench/lists build/release'
  [floor]='quorumd bench_log_floor: tests/bench/share_of_floor build/release'
  [costs]='quorumd quorumd_count_shim: tests/bench/write_costs build/release'
  [etcd]='quorumd bench_watch_fan: tuned tests/bench/beside_etcd build/release'
)

cmd_bench() {
  local row=${benchmarks[${1:-none}]:-} targets words
  cmd_setup
  [ -n "$row" ] || { bench_own_nodes "$@"; return; }
  read -ra targets <<<"${row%%:*}"
  read -ra words <<<"${row#*:}"
  build_type release "${targets[@]}"
  "${words[@]}" "${@:2}"
}

bench_own_nodes() {
  local started=0 status=0 clients
  build_type release quorumd
  trust_nodes
  if ! any_running && ! dev_pid >/dev/null; then
    start_dev
    started=1
  fi
  if [ $# -gt 0 ]; then
    "$quorumd" --endpoint "$endpoints" bench "$@" || status=$?
  else
    for clients in 1 64 256; do
      say "put, clients: $clients, values of 256 bytes"
      "$quorumd" --endpoint "$endpoints" bench put --clients $clients --connections $((clients < 4 ? clients : 4)) \
        --value-size 256 --total $((clients * 1000)) || status=$?
    done
  fi
  [ $started -eq 0 ] || stop_dev
  return $status
}
