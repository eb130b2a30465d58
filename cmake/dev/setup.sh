# ./dev setup: the packages of this system, and the check of its compiler.

# The version of Boost on this system. On other systems than Debian, the script installs nothing.
# shellcheck source=/dev/null
system=$(. /etc/os-release 2>/dev/null && echo "${ID:-}-${VERSION_ID:-}") || true
case $system in
  debian-12) boost=1.81 ;;
  debian-13) boost=1.83 ;;
  *) boost='' ;;
esac

packages=(lld ninja-build ccache "libboost$boost-dev"
  "libboost-json$boost-dev" "libboost-program-options$boost-dev" "libboost-url$boost-dev"
  capnproto libcapnp-dev libyaml-cpp-dev libspdlog-dev
  libfmt-dev doctest-dev libabsl-dev libxxhash-dev libzstd-dev liblz4-dev libnghttp2-dev libssl-dev libsodium-dev libprotobuf-dev
  protobuf-compiler libcrypt-dev zlib1g-dev libgoogle-perftools-dev google-perftools etcd-client tzdata iproute2
  e2fsprogs pkgconf dpkg-dev libflatbuffers-dev flatbuffers-compiler libminizip-dev libexpat1-dev python3)
# For the presets that use cmake/clang.cmake. Debian 12 has version 22 only in its security suite.
clang_packages=(clang-22 libclang-rt-22-dev lld-22 llvm-22)
test_packages=(age zstd curl etcd-server jq openssl procps python3-cryptography python3-etcd3 python3-etcd3gw python3-jwt strace
  xfsprogs)
# Other versions of clang-format and clang-tidy judge differently. So do those of mypy, so the linters need Debian 12.
lint_packages=(clang-format-22 clang-tidy-22 shellcheck pyflakes3 mypy)
# Real clients and their dependencies. Without them, the tests in tests/clients are skipped.
client_packages=("${test_packages[@]}" chromium golang-go golang-etcd-server-dev libgrpc++-dev nghttp2-client
  patroni postgresql prometheus vde-wirefilter vdeplug python3-yaml containerd containernetworking-plugins iptables runc
  fish zsh)
# The rivals of ./dev bench peers, and the clients of the benchmarks.
peer_packages=(etcd-server linux-perf nghttp2-client zookeeper libraft-dev libuv1-dev golang-go golang-github-hashicorp-raft-dev
  golang-github-hashicorp-raft-boltdb-dev golang-etcd-server-dev)

# shellcheck disable=SC2120 # the dispatcher passes the arguments of ./dev setup
cmd_setup() {
  require GCC 16 g++ -dumpfullversion
  require CMake 4.4 cmake --version
  if [ -n "$boost" ]; then install_packages "${packages[@]}"; else check_programs; fi
  case ${1:-} in
    '') ;;
    etcd) install_packages etcd-server ;;
    # With promtool and systemd-analyze, ./dev test skips nothing.
    ci) install_packages "${test_packages[@]}" "${clang_packages[@]}" prometheus systemd ;;
    clients) setup_clients ;;
    *) die "setup $1: expected nothing, 'etcd', 'ci' or 'clients'" ;;
  esac
}

# require NAME VERSION COMMAND ...: the command must print that version or a later one. Debian's own are older.
require() {
  local found
  found=$("${@:3}" 2>/dev/null | grep -m 1 -oE '[0-9]+(\.[0-9]+)+') || true
  printf '%s\n' "$2" "$found" | sort -CV ||
    die "quorumd needs $1 $2 or later, and '$3' is ${found:-missing}. See docs/internals/toolchain.md#compiler"
}

# CMake names a missing library later.
check_programs() {
  local program missing=()
  for program in ld.lld ninja capnp protoc flatc pkg-config python3; do
    command -v "$program" >/dev/null || missing+=("$program")
  done
  [ ${#missing[@]} -gt 0 ] || [ ! -d build ] || return 0
  say "This is not Debian 12 or 13, so nothing is installed. The build needs Boost 1.81 or later,"
  say "and what Debian has in these packages: ${packages[*]}"
  [ ${#missing[@]} -eq 0 ] || die "these programs are missing: ${missing[*]}"
}

setup_clients() {
  require Node.js 26 node --version
  install_packages "${client_packages[@]}"
  command -v micromamba >/dev/null || return 0
  from_conda minio minio minio-server
  from_conda helm helm kubernetes-helm
  from_conda kubernetes-1.34 kube-apiserver kubernetes-{server,client}=1.34
  from_conda coredns coredns coredns
}

# from_conda FOLDER PROGRAM PACKAGE ...: installs the packages in build/FOLDER, unless the program is there.
from_conda() {
  [ -x "build/$1/bin/$2" ] || micromamba create -y -p "$PWD/build/$1" --override-channels -c conda-forge "${@:3}"
}

is_installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null || true)" = installed ]; }

as_root() {
  if [ "$EUID" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# The packages that would start a server, and its unit.
declare -A server_units=([etcd-server]=etcd [containerd]=containerd [patroni]=patroni [postgresql]=postgresql [prometheus]=prometheus)
policy_file=/usr/sbin/policy-rc.d

# The servers that it installs do not start, neither now nor at the next boot.
install_packages() {
  local missing=() units=() package said
  [ -n "$boost" ] || { say "This also needs what Debian has in these packages: $*"; return; }
  for package in "$@"; do
    ! is_installed "$package" || continue
    missing+=("$package")
    [ -z "${server_units[$package]:-}" ] || units+=("${server_units[$package]}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  [ "$EUID" -eq 0 ] || command -v sudo >/dev/null || die "run as root: apt-get install ${missing[*]}"
  say "Installing ${missing[*]}"
  as_root apt-get update -qq || die "apt-get update failed, so these packages are still missing: ${missing[*]}"
  said=$(
    if [[ ${#units[@]} -gt 0 && ! -e $policy_file ]]; then
      trap 'as_root rm -f "$policy_file"' EXIT
      printf '#!/bin/sh\nexit 101\n' | as_root install -m 755 /dev/stdin "$policy_file" || exit
    fi
    # --no-remove: Boost 1.81 conflicts with Debian's default 1.74, which this script must not remove.
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends --no-remove "${missing[@]}" 2>&1
  ) || die "$(tail -n 15 <<<"$said")"$'\n'"apt-get failed. $(apt_advice "${missing[@]}")"
  if [ ${#units[@]} -gt 0 ] && command -v systemctl >/dev/null; then
    as_root systemctl --quiet disable "${units[@]}" 2>/dev/null || say "These may start at the next boot: ${units[*]}"
  fi
}

# apt_advice PACKAGE ...: the cause of a failure to install them, if it is a known one.
apt_advice() {
  local package unknown=()
  for package in "$@"; do
    [[ $(LC_ALL=C apt-cache policy "$package") == *'Candidate: '[0-9]* ]] || unknown+=("$package")
  done
  if [[ "${unknown[*]}" == *-22* && $system = debian-12 ]]; then
    echo "Its sources lack ${unknown[*]}. Add the suite bookworm-security, which has LLVM 22"
  elif [ ${#unknown[@]} -gt 0 ]; then
    echo "Its sources lack ${unknown[*]}"
  elif [[ $* == *libboost* ]] && is_installed libboost1.74-dev; then
    echo "Boost $boost conflicts with libboost1.74-dev: remove that package"
  else
    echo "The lines above give the cause. It was to install: $*"
  fi
}
