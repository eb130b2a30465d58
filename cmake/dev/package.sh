# ./dev package, image, chart and bare.

version() { sed -n 's/^project(quorumd VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt; }
commit() { git describe --always '--exclude=*' --abbrev=12 --dirty=-modified 2>/dev/null || true; }

# shellcheck disable=SC2120 # the dispatcher passes the arguments
cmd_package() {
  [[ $* =~ ^(--check)?$ ]] || die "package $*: expected nothing or --check"
  make_packages tuned build/package "$@"
}

# make_packages TYPE FOLDER [--check]
make_packages() {
  [ "$system" = debian-12 ] || die "packages are built on Debian 12, so that they run there and on later systems"
  cmd_setup
  install_packages file # for CPack
  # An upgraded library can look older than the program. The SBOM names what is installed, so the program must contain that.
  rm -f "build/$1/quorumd"
  build_type "$1" quorumd quorumd_system_openssl quorumd_pages quorumd_shared
  [ $# -eq 2 ] || packaging/package_test "build/$1" .
  rm -rf "$2"
  packaging/make_packages "build/$1" "$2" || die "the packages could not be made"
  say "$(printf '%s\n' "$2"/*)"
}

cmd_image() {
  command -v docker >/dev/null || die "docker is not installed"
  local labels=(--build-arg "VERSION=$(version)" --build-arg "COMMIT=$(commit)") save=false name
  [ "${1:-}" != --save ] || { save=true; shift; }
  docker build "${labels[@]}" -t "quorumd:$(version)" -t quorumd "$@" .
  docker build "${labels[@]}" --target etcd -t "quorumd-etcd:$(version)" -t quorumd-etcd .
  $save || return 0
  rm -rf build/images
  mkdir -p build/images
  for name in quorumd quorumd-etcd; do docker save "$name:$(version)" | gzip >"build/images/$name-$(version)-image.tar.gz"; done
  (cd build/images && sha256sum -- *.gz >SHA256SUMS)
}

cmd_chart() {
  local helm
  helm=$(PATH=$PATH:build/helm/bin command -v helm) || die "helm is not installed"
  rm -rf build/chart
  "$helm" package packaging/helm/quorumd --destination build/chart
  (cd build/chart && sha256sum -- *.tgz >SHA256SUMS)
}

# cmd_bare 12|13 [FOLDER]: tries the packages of ./dev package. The tests with systemd know only Debian 12.
cmd_bare() {
  local folder=${2:-build/package} deb archive
  [[ ${1:-} =~ ^1[23]$ ]] || die "bare ${1:-}: expected 12 or 13"
  deb=$folder/quorumd_$(version)_$(dpkg --print-architecture).deb
  archive=$folder/quorumd-$(version)-linux-$(uname -m).tar.gz
  grep -qsF "\"$(commit)\"" "$deb.cdx.json" || die "$folder has no packages of commit $(commit): run ./dev package"
  install_packages debootstrap
  packaging/bare_test "$deb" "$1"
  packaging/archive_test "$archive" "$1"
  [ "$1" = 12 ] || return 0
  install_packages systemd-container
  packaging/worst_day_test "$deb"
  packaging/etcd_swap_test "$deb"
}
