# ./dev fmt, lint and tidy.

setup_linters() {
  [ "$system" != debian-12 ] || install_packages "${lint_packages[@]}"
  command -v clang-format-22 >/dev/null || die "the linters need Debian 12, or what it has in: ${lint_packages[*]}"
}

cmd_fmt() {
  local how=(-i)
  setup_linters
  [ "${1:-}" = --check ] && how=(--dry-run -Werror --ferror-limit=1)
  git ls-files -z '*.hpp' '*.cpp' | xargs -0 -r clang-format-22 "${how[@]}"
}

# Any finding is an error. False ones are marked in the sources.
# The examples, and the console's scripts that begin with @ts-check.
# With a warm cache, mypy takes the soak's ignored import of protobuf for unused.
check_types() {
  require Node.js 26 node --version
  mkdir -p build/types
  rm -f build/types/*.js
  cp docs/examples/javascript/*.{js,json} build/types
  npm ci --prefix build/types --ignore-scripts --no-audit --no-fund --prefer-offline --loglevel error >/dev/null &&
    build/types/node_modules/.bin/tsc -p build/types &&
    build/types/node_modules/.bin/tsc --allowJs --noEmit --strict --target es2025 --module esnext daemon/cli/console/page/main.js &&
    mypy --strict --ignore-missing-imports --no-error-summary --cache-dir build/types/mypy docs/examples/python &&
    mypy --strict --allow-untyped-calls --follow-imports silent --ignore-missing-imports --no-error-summary \
      --cache-dir build/types/mypy tests/bench/sites.py tests/bench/hotstuff.py tests/bench/keyspaces*.py tests/mutants/patches &&
    mypy --strict --scripts-are-modules --no-error-summary --cache-dir build/types/mypy packaging/sbom tests/resume &&
    MYPYPATH=tests/bench mypy --strict --allow-untyped-calls --follow-imports silent --ignore-missing-imports \
      --no-error-summary --cache-dir build/types/mypy-peers tests/bench/peers/large*.py tests/bench/peers/archive.py &&
    MYPYPATH=tests/clients:tests/soak mypy --strict --allow-untyped-calls --follow-imports silent --ignore-missing-imports \
      --no-warn-unused-ignores --no-error-summary --cache-dir build/types/mypy-soak tests/soak/*.py tests/soak/workloads
}

left_out() {
  [ -z "${IN_RELEASE:-}" ] || die "a release cannot leave out $1"
  say "Left out: $1"
}

# Debian has no package of actionlint.
check_workflows() {
  command -v micromamba >/dev/null || { left_out "actionlint, which needs micromamba"; return; }
  from_conda actionlint actionlint actionlint >/dev/null && build/actionlint/bin/actionlint
}

cmd_lint() {
  local scripts failed=()
  setup_linters
  cmd_fmt --check || failed+=(clang-format)
  tests/tidy/check . || failed+=(tests/tidy/check)
  tests/tidy/wording . || failed+=(tests/tidy/wording)
  tests/mutants/patches check || failed+=(tests/mutants/patches)
  mapfile -t scripts < <(git grep -lE '^#!.*(/|env )(ba|da)?sh( |$)')
  shellcheck -x --check-sourced -S warning "${scripts[@]}" || failed+=(shellcheck)
  { git ls-files -z '*.py'; git grep -zl '^#!.*python3'; } | sort -zu | xargs -0 -r pyflakes3 || failed+=(pyflakes)
  check_types || failed+=(types)
  check_workflows || failed+=(actionlint)
  [ ${#failed[@]} -eq 0 ] || die "lint: errors in ${failed[*]}"
}

# The product's sources that still exist, the most recently changed one first. A commit without a parent has no changes.
recent_sources() {
  local file
  git log -50 --min-parents=1 --format= --name-only -- '*.cpp' ':!tests' ':!cmake' | awk 'NF && !seen[$0]++' |
    while read -r file; do [ ! -e "$file" ] || echo "$file"; done
}

# The sources that are new since clang-tidy checks tests too.
new_sources() {
  local since=ad7e6db
  git cat-file -e "$since^{commit}" 2>/dev/null || { left_out "clang-tidy on new sources. Run: git fetch --unshallow"; return; }
  git diff --name-only --no-renames --diff-filter=A $since -- '*.cpp'
}

# clang-tidy needs the commands of a debug build with clang, and the generated headers, but nothing compiled.
cmd_tidy() {
  local files=("$@") older=() generated new status=0
  cmd_setup
  setup_linters
  case ${1:-} in
    '') new=$(new_sources)
        mapfile -t files < <(git ls-files '*.cpp' ':!tests' ':!cmake'; printf '%s' "$new") ;;
    --recent) mapfile -t files < <(new_sources)
              mapfile -t older < <(recent_sources | sed -n 1,8p | grep -vxFf <(printf '%s\n' "${files[@]}")) ;;
  esac
  [ $((${#files[@]} + ${#older[@]})) -gt 0 ] || return 0
  build_type tidy build.ninja
  mapfile -t generated < <(ninja -C build/tidy -t targets all | sed -nE 's/^([^/].*(\.capnp|\.pb|_generated)\.h): .*/\1/p')
  build_type tidy "${generated[@]}"
  tests/tidy/batches clang-tidy-22 build/tidy "$(jobs_max)" "${files[@]}" || status=1
  # These differ from commit to commit. In the batches of the new sources, they would invalidate the cached results.
  [ ${#older[@]} -eq 0 ] || tests/tidy/batches clang-tidy-22 build/tidy "$(jobs_max)" "${older[@]}" || status=1
  [ $status -eq 0 ] || die "clang-tidy found errors"
}
