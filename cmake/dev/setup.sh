# ./dev setup: the compiler and the packages of this system.

# The versions of clang and Boost on this system. On other systems than Debian, the script installs nothing.
# shellcheck source=/dev/null
system=$(. /etc/os-release 2>/dev/null && echo "${ID:-}-${VERSION_ID:-}") || true
case $system in
  debian-12) llvm=-16 boost=1.81 ;;
  debian-13) llvm=-19 boost=1.83 ;;
  *) llvm='' boost='' ;;
esac
compiler=${CXX:-clang++$llvm}
[ -z "$llvm" ] || compiler=clang++$llvm

packages=("clang$llvm" "lld$llvm" "libclang-rt$llvm-dev" "llvm$llvm" cmake ninja-build ccache "libboost$boost-dev"
  "libboost-json$boost-dev" "libboost-program-options$boost-dev" capnproto libcapnp-dev libyaml-cpp-dev libspdlog-dev
  libfmt-dev doctest-dev libabsl-dev libxxhash-dev libzstd-dev liblz4-dev libnghttp2-dev libssl-dev libsodium-dev libprotobuf-dev
  protobuf-compiler libcrypt-dev zlib1g-dev libgoogle-perftools-dev google-perftools etcd-client tzdata iproute2
  e2fsprogs pkgconf dpkg-dev libflatbuffers-dev flatbuffers-compiler libminizip-dev libexpat1-dev python3)
test_packages=(age zstd curl openssl procps python3-cryptography python3-etcd3 python3-etcd3gw python3-jwt strace xfsprogs)
# Other versions of clang-format and clang-tidy judge differently, so the linters need Debian 12.
lint_packages=(clang-format-16 clang-tidy-16 shellcheck pyflakes3 mypy)
# Real clients and their dependencies. Without them, the tests in tests/clients are skipped.
client_packages=("${test_packages[@]}" chromium etcd-server golang-go golang-etcd-server-dev libgrpc++-dev nghttp2-client
  patroni postgresql prometheus vde-wirefilter vdeplug python3-yaml containerd containernetworking-plugins iptables runc)
# The rivals of ./dev bench peers, and the clients of the benchmarks.
peer_packages=(etcd-server linux-perf nghttp2-client zookeeper libraft-dev libuv1-dev golang-go golang-github-hashicorp-raft-dev
  golang-github-hashicorp-raft-boltdb-dev golang-etcd-server-dev)

# shellcheck disable=SC2120 # the dispatcher passes the arguments of ./dev setup
cmd_setup() {
  if [ -n "$llvm" ]; then install_packages "${packages[@]}"; else check_programs; fi
  case ${1:-} in
    '') ;;
    etcd) install_servers etcd-server ;;
    clients) setup_clients ;;
    *) die "setup $1: expected nothing, 'etcd' or 'clients'" ;;
  esac
}

# CMake names a missing library later.
check_programs() {
  local program missing=()
  for program in "$compiler" ld.lld cmake ninja capnp protoc flatc pkg-config python3; do
    command -v "$program" >/dev/null || missing+=("$program")
  done
  [ ${#missing[@]} -gt 0 ] || [ ! -d build ] || return 0
  say "This is not Debian 12 or 13, so nothing is installed. The build needs clang 16 and Boost 1.81 or later versions,"
  say "and what Debian has in these packages: ${packages[*]}"
  [ ${#missing[@]} -eq 0 ] || die "these programs are missing: ${missing[*]}"
}

setup_clients() {
  command -v npm >/dev/null || client_packages+=(nodejs npm) # other packages than Debian's contain both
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
  if [ -e $policy ] || [ "$EUID" -ne 0 ] || [ -z "$llvm" ]; then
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
  [ -n "$llvm" ] || { say "This also needs what Debian has in these packages: $*"; return; }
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
