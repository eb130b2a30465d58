# ./dev package and image.

version() { sed -n 's/^project(quorumd VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt; }
commit() { git describe --always '--exclude=*' --abbrev=12 --dirty=-modified 2>/dev/null || true; }

cmd_package() {
  [ "$system" = debian-12 ] || die "packages are built on Debian 12, so that they run there and on later systems"
  cmd_setup
  build_type tuned quorumd quorumd_pages quorumd_shared
  mkdir -p build/package
  cpack --config build/tuned/CPackConfig.cmake -B build/package >build/package/cpack.log ||
    die "cpack failed: see build/package/cpack.log"
  rm -rf build/package/_CPack_Packages
  local deb as_etcd
  deb=build/package/quorumd_$(version)_$(dpkg --print-architecture).deb
  as_etcd=$(packaging/etcd/make_package "$deb")
  say "$deb"
  say "$as_etcd"
  say "$(packaging/library/make_packages build/tuned build/package)"
  say "build/package/$(cd build/package && ls -t ./*.tar.gz | sed -n 1p | cut -c 3-)"
}

cmd_image() {
  command -v docker >/dev/null || die "docker is not installed"
  local labels=(--build-arg "VERSION=$(version)" --build-arg "COMMIT=$(commit)")
  docker build "${labels[@]}" -t "quorumd:$(version)" -t quorumd "$@" .
  docker build "${labels[@]}" --target etcd -t "quorumd-etcd:$(version)" -t quorumd-etcd .
}
