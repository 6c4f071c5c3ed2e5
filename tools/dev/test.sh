# shellcheck shell=bash
# ./dev test [regex] [ctest arguments…]

# run_ctest <preset> [ctest arguments…]; ctest's own closing lines end the output. Three tests for each core: those
# with processes of their own mostly wait.
run_ctest() {
  local preset=$1 dir
  shift
  dir=$(build_dir "$preset")
  say "testing $preset (details: $dir/Testing/Temporary/LastTest.log)"
  ctest --test-dir "$dir" --output-on-failure --no-tests=error --parallel "${WALRUS_TEST_JOBS:-$((3 * JOBS))}" "$@" || {
    hint "again, only what failed:  ctest --test-dir $dir --rerun-failed --output-on-failure"
    fail "tests of $preset failed"
  }
}

dev_test() {
  if [ $# -eq 0 ]; then
    build dev all_tests
    run_ctest dev
    return
  fi
  local regex=$1 targets
  shift
  configure dev
  # Brings the list of tests up to date, if files have come or gone.
  ninja -C "$(build_dir dev)" build.ninja >"$(build_dir dev)/configure.log" 2>&1 ||
    fail "configuring dev failed" "$(tail -n 30 "$(build_dir dev)/configure.log")"
  targets=$("$ROOT/tools/dev/test_targets.py" "$(build_dir dev)" "$regex")
  # shellcheck disable=SC2086  # targets are words
  [ -z "$targets" ] || build_configured dev $targets
  run_ctest dev --tests-regex "$regex" --exclude-regex '_NOT_BUILT$' "$@"
}
