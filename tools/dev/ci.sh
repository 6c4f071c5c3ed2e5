# shellcheck shell=bash
# ./dev ci [--quick | --readme-first] [--full]: what must hold before a change lands. All steps run, also after one has failed.

# ci_sanitized <preset> <target> [ctest arguments…]. Only the build without sanitizers runs
#   - tests labelled `slow`, which wait for clocks and repeat loops;
#   - the second run of process tests, with one shard;
#   - targets that CMakeLists.txt leaves out here: benchmarks, chaos, examples;
#   - tests that take minutes with sanitizers and cover little more than others: two long stories and all but the first seed of a
#     simulated cluster, a second kind of power cut, repairs, identities and frozen leaders of real nodes.
ci_sanitized() {
  local preset=$1 target=$2
  shift 2
  ensure_deps sanitizers
  build "$preset" "$target"
  ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1:quarantine_size_mb=16:malloc_context_size=6 \
    UBSAN_OPTIONS=print_stacktrace=1 \
    TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1 \
    ASAN_SYMBOLIZER_PATH=/usr/bin/llvm-symbolizer-19 \
    TSAN_SYMBOLIZER_PATH=/usr/bin/llvm-symbolizer-19 \
    GTEST_FILTER='-Seeds/*:ClusterSim.*:*Seed2:*Seed3:*/F16Seed*:*/F23Seed*:PowerCutTest.APowerCutWhile*' \
    run_ctest "$preset" --label-exclude slow --exclude-regex '^shards1\.|^shards2\.(Repair|Identity|Failover\.OfAFrozen)' "$@"
}

ci_quick() {
  step "format" "$ROOT/dev" format --check
  step "layers, sizes, links, scripts and their types" "$ROOT/dev" lint --text
}

ci_readme() {
  step "./dev run and the README's examples" ci_readme_examples
  step "./dev test" "$ROOT/dev" test
}

# The script needs Python, which ./dev run does not install. Nothing else of the tests is there, as for a new user.
ci_readme_examples() {
  ensure_deps python
  "$ROOT/tests/tools/readme_test"
}

# Counting instructions uses one core, so it runs beside clang-tidy. Its output comes last.
ci_gate() {
  local log=$BUILD_ROOT/budget.log budget status=0
  step "the programs that no test needs" build dev
  "$ROOT/dev" bench budget >"$log" 2>&1 &
  budget=$!
  step "clang-tidy" lint_product
  wait "$budget" || status=$?
  step "what a request costs" ci_show_outcome "$log" $status
}

# ci_show_outcome <log> <exit status>: of a command that has run in the background.
ci_show_outcome() {
  cat "$1" >&2
  return "$2"
}

ci_full() {
  step "planted bugs that the simulator must find" "$ROOT/dev" sim --planted-bugs
  step "simulated disks that forget their last writes" "$ROOT/dev" sim --all-cores 30 --time 20 --workloads lost-writes
  step "simulated sites that change roles" "$ROOT/dev" sim --all-cores 30 --time 1 --workloads mirror-failovers
  step "200 seeds of simulated clusters, which must reach every probe" "$ROOT/dev" sim --probes 200 --time 20
  step "real nodes under real faults" "$ROOT/dev" chaos
  step "missing includes" lint_includes sources
  step "missing includes of tests" lint_includes tests
  step "ASan and UBSan" ci_sanitized asan all_tests
  step "TSan where threads meet" ci_sanitized tsan tests_threads --label-regex threads
}

dev_ci() {
  local parts=(quick readme gate) full=() option part started=$SECONDS
  for option in "$@"; do
    case $option in
      --quick) parts=(quick) ;;
      --readme-first) parts=(readme quick gate) ;;
      --full) full=(full) ;;
      *) fail "./dev ci takes --quick, --readme-first and --full, not $option" ;;
    esac
  done
  # shellcheck source=/dev/null
  for part in test lint; do source "$ROOT/tools/dev/$part.sh"; done
  export WALRUS_CMAKE_FLAGS=-DWALRUS_WERROR=ON
  for part in "${parts[@]}" "${full[@]}"; do "ci_$part"; done
  require_steps_passed
  say "ci passed in $((SECONDS - started)) s"
}
