# shellcheck shell=bash
# The steps of ./dev ci. Each can run alone. CI_BASE is the commit that the change is compared with; if empty, all files are checked.

# Part, name, title.
# shellcheck disable=SC2034  # ci.sh reads it
CI_STEPS="\
quick   format       the format of C++
quick   text         layers, sizes, links, scripts and their types
readme  readme       ./dev run and the README's examples
readme  test         ./dev test
gate    programs     the programs that no test needs
gate    tidy         clang-tidy
gate    budget       what a request costs
full    includes     missing includes
full    planted      planted bugs that the simulator must find
full    libraft      the tests of Raft, with libraft's assertions
full    lost-writes  simulated disks that forget their last writes
full    sites        simulated sites that change roles
full    liveness     simulated clients, which must be served while faults last
full    overload     simulated clusters whose disks, links or processors are full
full    seeds        simulated clusters, which must reach every probe
full    new-seeds    simulated clusters with seeds that are new in each run
full    chaos        real nodes under real faults
full    links        real clients, which must be served while links are broken
full    memory       real nodes of 256 MiB under many loads at once
full    asan         ASan and UBSan
full    tsan         TSan where threads meet, with a mirror and a backup
full    tsan-cluster TSan in a cluster under load and faults"

# ci_prepare <group…>
ci_prepare() {
  ensure_deps "$@"
  use_python test
}

ci_step_format() { "$ROOT/dev" format --check; }
ci_step_text() { "$ROOT/dev" lint --text; }

# Nothing of the tests is installed yet, as for a new user.
ci_step_readme() {
  use_python
  "$ROOT/tests/tools/readme_test"
}

# ci_is_unchanged <path…>
ci_is_unchanged() { [ -n "$CI_BASE" ] && git diff --quiet "$CI_BASE" -- "$@" && [ -z "$(git status --porcelain -- "$@")" ]; }

ci_step_test() {
  if ci_is_unchanged spec tests/spec; then
    say "without spec_models: spec/ is as in ${CI_BASE:0:8}"
    ci_prepare test
    build dev all_tests
    run_ctest dev --exclude-regex '^spec_models$'
  else
    "$ROOT/dev" test
  fi
}

ci_step_programs() {
  ci_prepare test bench lint
  build dev
}

ci_step_tidy() {
  ci_prepare test bench lint
  lint_product "$CI_BASE"
}

ci_step_budget() {
  if [ -z "$CI_BUDGET_JOB" ]; then
    "$ROOT/dev" bench budget
  else
    tail --pid "$CI_BUDGET_JOB" --follow --lines +1 "$BUILD_ROOT/budget.log" >&2
    [ -f "$BUILD_ROOT/budget.passed" ]
  fi
}

ci_step_includes() {
  ci_prepare test bench lint
  step "of the product" lint_includes sources "$CI_BASE"
  step "of tests" lint_includes tests "$CI_BASE"
}

ci_step_libraft() {
  ci_prepare test
  build dev raft_test
  use_libraft_with_assertions
  "$(program dev raft_test)" >"$BUILD_ROOT/libraft.log" 2>&1 ||
    fail "the tests of Raft fail with libraft's assertions" "$(tail -n 20 "$BUILD_ROOT/libraft.log")" "the whole log: $BUILD_ROOT/libraft.log"
  tail -n 1 "$BUILD_ROOT/libraft.log"
}

ci_simulate() { "$ROOT/dev" sim --raft-assertions "$@"; }
ci_step_planted() { "$ROOT/dev" sim --planted-bugs; }
ci_step_lost_writes() { ci_simulate --all-cores 30 --time 20 --workloads lost-writes; }
ci_step_sites() { ci_simulate --all-cores 30 --time 1 --workloads mirror-failovers; }
ci_step_liveness() { ci_simulate --all-cores 200 --time 2 --workloads liveness; }
ci_step_overload() {
  ci_simulate --all-cores 18 --nodes 3 --time 1 --workloads overload &&
    ci_simulate --all-cores 12 --nodes 5 --time 1 --workloads overload
}
ci_step_seeds() { ci_simulate --probes 170 --time 20; }

ci_step_new_seeds() {
  local arguments=(--all-cores 30 --seed "$CI_NEW_SEED" --time 20)
  say "seeds $CI_NEW_SEED to $((CI_NEW_SEED + 29)): ./dev sim --raft-assertions ${arguments[*]}"
  ci_simulate "${arguments[@]}"
}

ci_step_chaos() { "$ROOT/dev" chaos; }
ci_step_links() { "$ROOT/dev" chaos --links --sample; }

ci_step_memory() {
  [[ $(id -u) -eq 0 && -w /sys/fs/cgroup && -c /dev/fuse ]] || skip "this needs root, cgroups and FUSE"
  use_python test
  # shellcheck source=/dev/null
  source "$ROOT/tools/dev/bench.sh"
  run_on_network dev memory/limited/run.py --mebibytes 256 --seconds 20
}

# ci_sanitized <preset> <command…>: TSan writes its reports to files, so that none is lost with the log of a node that
# a test has killed.
ci_sanitized() {
  local reports status=0
  reports=$(realpath "$(build_dir "$1")")/reports
  shift
  rm -rf "$reports"
  mkdir "$reports"
  (
    export ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1:quarantine_size_mb=16:malloc_context_size=6
    export UBSAN_OPTIONS=print_stacktrace=1 TSAN_OPTIONS="halt_on_error=1:second_deadlock_stack=1:log_path='$reports/tsan'"
    "$@"
  ) || status=$?
  if [ -n "$(ls "$reports")" ]; then
    head -n 100 "$reports"/* >&2
    fail "TSan has reported something" "the whole reports: $reports"
  fi
  return $status
}

# ci_sanitized_tests <preset> <targets> <programs to leave out> [ctest arguments…]. Only the build without sanitizers runs
#   - tests labelled `slow`, which wait for clocks and repeat loops;
#   - the second run of process tests, with one shard;
#   - targets that CMakeLists.txt leaves out here: benchmarks, chaos, examples;
#   - tests that take minutes with sanitizers and cover little more than others: two long stories and all but the first seed of a
#     simulated cluster, a second kind of power cut, repairs, identities and frozen leaders of real nodes.
ci_sanitized_tests() {
  local preset=$1 targets=$2 program excluded='^shards1\.|^shards2\.(Repair|Identity|Failover\.OfAFrozen)'
  for program in $3; do excluded+="|^$program\\."; done
  shift 3
  ci_prepare test
  # shellcheck disable=SC2086  # targets are words
  build "$preset" $targets
  export GTEST_FILTER='-Seeds/*:ClusterSim.*:*Seed2:*Seed3:*/F16Seed*:*/F23Seed*:PowerCutTest.APowerCutWhile*'
  ci_sanitized "$preset" run_ctest "$preset" --label-exclude slow --exclude-regex "$excluded" "$@"
}

# Writes two lists into ASan's build directory: the unit test programs that the change cannot affect, and the targets of all other tests.
ci_plan_asan() {
  local dir
  dir=$(build_dir asan)
  ci_prepare test
  build asan build.ninja
  : >"$dir/unaffected"
  if [ -n "$CI_BASE" ]; then
    generate_headers
    "$ROOT/tools/dev/unaffected_tests.py" "$(build_dir lint)" "$CI_BASE" >"$dir/unaffected"
  fi
  cut -f 1 "$dir/tests.tsv" | xargs -n 1 | sort -u | grep -vxFf "$dir/unaffected" >"$dir/targets"
}

ci_step_asan() {
  local unaffected
  ci_plan_asan
  unaffected=$(xargs <"$(build_dir asan)/unaffected")
  [ -z "$unaffected" ] || say "left out, since they are built from the same files as in ${CI_BASE:0:8}: $unaffected"
  ci_sanitized_tests asan "$(<"$(build_dir asan)/targets")" "$unaffected"
}

ci_step_tsan() { ci_sanitized_tests tsan tests_threads '' --label-regex threads; }

# Only the nodes have TSan: it cannot follow the threads of librdkafka, which the clients use.
ci_step_tsan_cluster() {
  ci_prepare test
  build dev walrus-chaos
  build tsan walrusd
  ci_sanitized tsan env WALRUSD="$(program tsan walrusd)" WALRUS_TEST_SHARDS=2 \
    "$(program dev walrus-chaos)" --folder "$BUILD_ROOT" --nodes 3 --seconds 30 --no-mounts
}

CI_BUDGET_JOB='' CI_ASAN_JOB=''

ci_stop_asan_build() {
  [ -n "$CI_ASAN_JOB" ] || return 0
  ! jobs -pr | grep -qx "$CI_ASAN_JOB" || kill "$CI_ASAN_JOB" || true
  wait "$CI_ASAN_JOB" || true
  CI_ASAN_JOB=''
}

# ci_manage_background <next step>: gives work to cores that would be idle. Counting instructions uses one core, so it runs beside
# clang-tidy. ASan's build gets the time in which tests wait; its own step finishes it, and reports its errors.
ci_manage_background() {
  if [ "$1" = tidy ] && ci_is_chosen programs && ci_is_chosen budget; then
    rm -f "$BUILD_ROOT/budget.passed"
    "$ROOT/dev" bench budget >"$BUILD_ROOT/budget.log" 2>&1 && touch "$BUILD_ROOT/budget.passed" &
    CI_BUDGET_JOB=$!
  elif [ "$1" = test ] && ci_is_chosen asan && (ci_plan_asan); then
    # shellcheck disable=SC2046  # targets are words
    chrt --idle 0 ninja -C "$(build_dir asan)" -j "$JOBS" $(<"$(build_dir asan)/targets") >/dev/null 2>&1 &
    CI_ASAN_JOB=$!
    trap ci_stop_asan_build EXIT
  elif [ "$1" = asan ]; then
    ci_stop_asan_build
  fi
}
