# ./dev build. Each type of build is a preset in CMakePresets.json.

# The number of parallel compilers. It depends on the processors and the free memory, 2 GiB for each.
jobs_max() {
  local processors by_memory
  processors=$(nproc)
  by_memory=$(awk '/^MemAvailable:/ { print int($2 / 2097152) }' /proc/meminfo)
  [ "$by_memory" -ge 1 ] || by_memory=1
  echo $((processors < by_memory ? processors : by_memory))
}

# type_named WORD: checks the value of --type, and prints its preset.
type_named() {
  [[ ! $1 =~ ^(test|optimized)$ ]] || set -- release # its other names
  [[ $(cmake --list-presets) == *"\"$1\""* ]] || die "--type $1: expected release, tuned, debug, asan or tsan"
  echo "$1"
}

# configure TYPE: runs CMake, unless the build has these options already.
configure() {
  local type=$1 options=() stamp
  [[ ! $type =~ ^(recording|tuned|fuzz|guided|tidy)$ ]] || install_packages "${clang_packages[@]}"
  if [ "$type" = tuned ]; then
    record_profile
    options+=("-DQUORUMD_PROFILE=$(readlink -f build/recording/profile)")
  elif [ "$type" = mutants ]; then
    tests/mutants/patches apply || die "the patches with the deliberate bugs do not apply"
    options+=(-S "$PWD/build/patched" -B "$PWD/build/mutants")
  fi
  stamp="${options[*]} ${CXX:-} $(sha256sum "$PWD"/CMake*Presets.json)"
  [ ! -f "build/$type/build.ninja" ] || [ "$(cat "build/$type/options" 2>/dev/null)" != "$stamp" ] || return 0
  say "Configuring build/$type"
  mkdir -p "build/$type"
  cmake --fresh --preset "$type" "${options[@]}" >"build/$type/configure.log" ||
    { rm -f "build/$type/build.ninja"; die "cmake failed: see build/$type/configure.log"; }
  echo "$stamp" >"build/$type/options"
}

# Makes build/recording/profile, unless it is newer than the program and its loads. It is a link to a file that is named
# after its content, so another profile makes Ninja compile everything again.
recorders=(quorumd bench_everyday bench_peers_load bench_watch_fan)
record_profile() {
  local folder=build/recording name profdata
  profdata=$(command -v llvm-profdata-22 || command -v llvm-profdata) || die "the tuned build needs llvm-profdata"
  build_type recording "${recorders[@]}"
  [[ -e $folder/profile && -z $(find -H $folder/quorumd tests/bench/peers -type f -newer $folder/profile) ]] && return
  say "Recording a profile"
  rm -rf $folder/raw $folder/profile $folder/*.profdata
  (LLVM_PROFILE_FILE=$PWD/$folder/raw/%p.profraw bench_python peers/train.py $folder)
  "$profdata" merge -o $folder/raw/all $folder/raw/*.profraw
  name=$(sha256sum $folder/raw/all | cut -c 1-16).profdata
  mv $folder/raw/all "$folder/$name"
  ln -s "$name" $folder/profile
}

# Reads Ninja's output. It prints a status line every 15 seconds at most, on stderr, and passes on all diagnostics.
thin_progress() {
  local line shown=0 pattern='^\[[0-9]+/[0-9]+ after ([0-9]+)[.0-9]* s\] '
  while IFS= read -r line || [ -n "$line" ]; do
    if [[ ! $line =~ $pattern ]]; then
      [[ $line == 'ninja: Entering directory'* ]] || printf '%s\n' "$line"
    elif ((BASH_REMATCH[1] >= shown + 15)); then
      shown=${BASH_REMATCH[1]}
      printf '%s\n' "$line" >&2
    fi
  done
}

# follow_build PID LOG: shows the log of a build in the background until it ends, and returns its status.
follow_build() {
  tail -n +1 -f --pid "$1" "$2" >&2
  wait "$1"
}

# build_type TYPE [TARGET ...]. If `limit` is set, its words precede Ninja's command.
limit=()
build_type() {
  local type=$1
  shift
  configure "$type"
  cmake/drop_stale_headers "build/$type"
  say "Building build/$type"
  local ninja=("${limit[@]}" ninja -C "build/$type" -j "$(jobs_max)" "$@")
  if quiet; then
    NINJA_STATUS='[%f/%t after %e s] ' "${ninja[@]}" | thin_progress
  else
    "${ninja[@]}"
  fi
}

cmd_build() {
  local type=release
  if [ "${1:-}" = --type ]; then
    type=$(type_named "${2:-}")
    shift 2
  fi
  [[ $# -gt 0 || $type != release ]] || set -- quorumd quorumd_pages quorumd_shared
  cmd_setup
  build_type "$type" "$@"
}
