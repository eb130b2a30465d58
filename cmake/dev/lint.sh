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
    mypy --strict --scripts-are-modules --no-error-summary --cache-dir build/types/mypy packaging/sbom &&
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

# The sources that clang-tidy checks: the product, and the tests that are younger than its rules.
tidy_sources() {
  local since=ad7e6db
  git ls-files '*.cpp' ':!tests' ':!cmake'
  git cat-file -e "$since^{commit}" 2>/dev/null || { left_out "clang-tidy on tests. Run: git fetch --unshallow"; return; }
  git diff --name-only --no-renames --diff-filter=A $since -- 'tests/*.cpp'
}

# Reads sources, and prints those that the last 30 commits touch: first the new ones, and each kind from the newest on.
# A commit without a parent has no changes.
recent_ones() {
  awk 'FILENAME == "-" { checked[$0]; next } $0 in checked && !seen[$0]++' - <(
    git log -30 --min-parents=1 --format= --name-status | awk '$1 == "A" { print $NF }'
    git log -30 --min-parents=1 --format= --name-only)
}

# clang-tidy needs the commands of a debug build with clang, and the generated headers, but nothing compiled.
cmd_tidy() {
  local files=("$@") sources options=() generated deadline=''
  cmd_setup
  setup_linters
  if [[ ${1:-} =~ ^(--recent)?$ ]]; then
    sources=$(tidy_sources)
    if [ $# -gt 0 ]; then
      [[ ${2:-0} =~ ^[0-9]+$ ]] || die "tidy --recent $2: expected seconds"
      deadline=$((SECONDS + ${2:-300}))
      sources=$(recent_ones <<<"$sources")
    fi
    mapfile -t files < <(printf '%s' "$sources")
  fi
  [ ${#files[@]} -gt 0 ] || { say "No recent commit touches a source that clang-tidy checks"; return; }
  build_type tidy build.ninja
  mapfile -t generated < <(ninja -C build/tidy -t targets all | sed -nE 's/^([^/].*(\.capnp|\.pb|_generated)\.h): .*/\1/p')
  build_type tidy "${generated[@]}"
  [ -z "$deadline" ] || options=(--within $((deadline > SECONDS ? deadline - SECONDS : 0)))
  tests/tidy/batches "${options[@]}" clang-tidy-22 build/tidy "$(jobs_max)" "${files[@]}" || die "clang-tidy found errors"
}
