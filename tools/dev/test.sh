# shellcheck shell=bash
# ./dev test [regex] [ctest arguments…]

# show_failures <LastTest.log>: the last lines of the first three tests that failed. Their whole output is above, but it
# can be long, and a build server may keep only the end.
show_failures() {
  awk '/^[0-9]+\/[0-9]+ Test: / { name = $3; lines = 0; next }
       /^<end of output>/ { last = lines; next }
       /^Test Fail/ && shown++ < 3 {
         print "--- " name " ended with:"
         for (i = last > 30 ? last - 30 : 0; i < last; i++) print kept[i % 64]
       }
       { kept[lines++ % 64] = substr($0, 1, 300) }' "$1" >&2 || true
}

# run_ctest <preset> [ctest arguments…]; ctest's own closing lines end the output. Three tests for each core: those
# with processes of their own mostly wait.
run_ctest() {
  local preset=$1 dir
  shift
  dir=$(build_dir "$preset")
  rm -f "$dir/Testing/Temporary/LastTestsDisabled.log"  # ctest names the skipped tests there
  say "testing $preset (details: $dir/Testing/Temporary/LastTest.log)"
  SKIPPED_TESTS='' ctest_with_progress --test-dir "$dir" --output-on-failure --no-tests=error --parallel "${WALRUS_TEST_JOBS:-$((3 * JOBS))}" "$@" || {
    show_failures "$dir/Testing/Temporary/LastTest.log"
    hint "again, only what failed:  ctest --test-dir $dir --rerun-failed --output-on-failure"
    fail "tests of $preset failed"
  }
  [ -z "${SKIPPED_TESTS:-}" ] || sed -n 's/^[0-9]*://p' "$dir/Testing/Temporary/LastTestsDisabled.log" >>"$SKIPPED_TESTS" 2>/dev/null || true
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
