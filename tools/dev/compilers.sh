# shellcheck shell=bash
# ./dev compilers [compiler…]: the tests of the embedded store, which its users compile themselves. ./dev test has them with clang 19.

# store_tests_with <compiler>
store_tests_with() (
  local tests=tests/unit/embedded
  BUILD_ROOT=$BUILD_ROOT/compilers/${1##*/}-$("$1" -dumpversion)
  WALRUS_CMAKE_FLAGS="${WALRUS_CMAKE_FLAGS:-} -DCMAKE_CXX_COMPILER=$1"
  build gcc $tests/all
  ctest_with_progress --test-dir "$(build_dir gcc)/$tests" --output-on-failure --no-tests=error --parallel "$JOBS"
)

# Prints one g++ of each version on the PATH.
installed_compilers() {
  local compiler
  type -ap g++ | while read -r compiler; do printf '%s %s\n' "$("$compiler" -dumpversion)" "$compiler"; done |
    sort --unique --numeric-sort | cut -d' ' -f2-
}

dev_compilers() {
  local compilers=("$@") compiler
  [ $# -gt 0 ] || mapfile -t compilers < <(installed_compilers)
  for compiler in "${compilers[@]}"; do command -v -- "$compiler" >/dev/null || fail "there is no compiler $compiler"; done
  for compiler in "${compilers[@]}"; do
    step "the store's tests with $("$compiler" --version | head -n 1)" store_tests_with "$compiler"
  done
}
