# ./dev setup: the packages of this system, and the check of its compiler.

# The version of Boost on this system. On other systems than Debian, the script installs nothing.
# shellcheck source=/dev/null
system=$(. /etc/os-release 2>/dev/null && echo "${ID:-}-${VERSION_ID:-}") || true
case $system in
  debian-12) boost=1.81 ;;
  debian-13) boost=1.83 ;;
  *) boost='' ;;
esac

packages=(lld-22 ninja-build ccache "libboost$boost-dev"
  "libboost-json$boost-dev" "libboost-program-options$boost-dev" "libboost-url$boost-dev"
  capnproto libcapnp-dev libyaml-cpp-dev libspdlog-dev
  libfmt-dev doctest-dev libabsl-dev libxxhash-dev libzstd-dev liblz4-dev libnghttp2-dev libssl-dev libsodium-dev libprotobuf-dev
  protobuf-compiler libcrypt-dev zlib1g-dev libgoogle-perftools-dev google-perftools etcd-client tzdata iproute2
  e2fsprogs pkgconf dpkg-dev libflatbuffers-dev flatbuffers-compiler libminizip-dev libexpat1-dev python3)
# For the presets that use cmake/clang.cmake.
clang_packages=(clang-22 libclang-rt-22-dev llvm-22)
test_packages=(age zstd curl jq openssl procps python3-cryptography python3-etcd3 python3-etcd3gw python3-jwt strace xfsprogs)
# Other versions of clang-format and clang-tidy judge differently. So do those of mypy, so the linters need Debian 12.
lint_packages=(clang-format-22 clang-tidy-22 shellcheck pyflakes3 mypy)
# Real clients and their dependencies. Without them, the tests in tests/clients are skipped.
client_packages=("${test_packages[@]}" chromium etcd-server golang-go golang-etcd-server-dev libgrpc++-dev nghttp2-client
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
    etcd) install_servers etcd-server ;;
    ci) install_servers etcd-server prometheus systemd ;; # with promtool and systemd-analyze, ./dev test skips nothing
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
  install_servers "${client_packages[@]}"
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

# policy-rc.d prevents the packages from starting their services, such as PostgreSQL and etcd.
install_servers() {
  local policy=/usr/sbin/policy-rc.d
  if [ -e $policy ] || [ "$EUID" -ne 0 ] || [ -z "$boost" ]; then
    install_packages "$@"
    return
  fi
  printf '#!/bin/sh\nexit 101\n' >$policy
  chmod +x $policy
  trap 'rm -f /usr/sbin/policy-rc.d' EXIT
  install_packages "$@"
  rm -f $policy
  trap - EXIT
}

install_packages() {
  local missing=() package as_root=()
  [ -n "$boost" ] || { say "This also needs what Debian has in these packages: $*"; return; }
  for package in "$@"; do
    [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null || true)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  if [ "$EUID" -ne 0 ]; then
    command -v sudo >/dev/null || die "run as root: apt-get install ${missing[*]}"
    as_root=(sudo)
  fi
  say "Installing ${missing[*]}"
  "${as_root[@]}" apt-get update -qq
  # --no-remove: Boost 1.81 conflicts with Debian's default 1.74, which this script must not remove.
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -qq --no-install-recommends --no-remove "${missing[@]}" >/dev/null ||
    die "apt-get could not install: ${missing[*]} (on Debian 12, remove libboost-dev 1.74 if it is installed)"
}
