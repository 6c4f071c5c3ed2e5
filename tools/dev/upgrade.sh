# shellcheck shell=bash
# ./dev upgrade: builds the released versions from git, and takes their clusters and example programs to this one.

FIRST_RELEASE=5a2a044
RELEASED_WITH_KAFKA=b5de339
RELEASED_WITH_TRANSACTIONS=55f43fe
RELEASED_AS_0_2_0=5c9d7ba
RELEASED_WITH_MIRRORS=36d3a78
RELEASED_AS_0_3_0=dc7faf19
RELEASED_AS_0_4_0=ab4b33e1

released_walrusd() { printf '%s/build/release/src/server/walrusd\n' "$(build_dir "released-$1")"; }

# build_released <commit>: without optimization, which costs more time than it saves in the tests.
build_released() {
  local commit=$1 folder
  folder=$(build_dir "released-$commit")
  mkdir -p "$folder" &&
    git archive "$commit" | tar -x -C "$folder" &&
    cmake -S "$folder" --preset release "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O0 -DNDEBUG" -DCMAKE_UNITY_BUILD=ON \
      -DCMAKE_UNITY_BUILD_BATCH_SIZE=40 >"$folder/configure.log" &&
    ninja -C "$folder/build/release" -j "$JOBS" --quiet walrusd
}

# upgrade_test <script of tests/upgrade> <commit> [argument…]
upgrade_test() {
  PYTHONPATH=$ROOT/tests/harness "$ROOT/tests/upgrade/$1" "$(released_walrusd "$2")" "$(build_dir dev)/src/server/walrusd" "${@:3}"
}

dev_upgrade() {
  local commit
  ensure_deps released
  build dev walrusd walrus-cli secured_test walrus_store_package walrus_client_package
  for commit in "$FIRST_RELEASE" "$RELEASED_WITH_KAFKA" "$RELEASED_WITH_TRANSACTIONS" "$RELEASED_AS_0_2_0" "$RELEASED_WITH_MIRRORS" \
    "$RELEASED_AS_0_3_0" "$RELEASED_AS_0_4_0"; do
    step "building $commit" build_released "$commit"
  done
  step "the examples of $FIRST_RELEASE, with today's libraries" \
    "$ROOT/tests/package/packages_test" "$(build_dir dev)" "$(build_dir "released-$FIRST_RELEASE")" g++
  step "node by node from $FIRST_RELEASE" upgrade_test rolling_test "$FIRST_RELEASE"
  step "from $FIRST_RELEASE to TLS and users" \
    env WALRUSD_BEFORE="$(released_walrusd "$FIRST_RELEASE")" "$(build_dir dev)/tests/security/secured_test" --gtest_filter='ChangeToTls.*'
  step "node by node from $RELEASED_WITH_KAFKA" upgrade_test rolling_test "$RELEASED_WITH_KAFKA"
  step "from $RELEASED_WITH_KAFKA to transactions and compaction" upgrade_test kafka_features_test "$RELEASED_WITH_KAFKA"
  step "node by node from $RELEASED_WITH_TRANSACTIONS" upgrade_test rolling_test "$RELEASED_WITH_TRANSACTIONS"
  step "node by node from $RELEASED_AS_0_2_0" upgrade_test rolling_test "$RELEASED_AS_0_2_0"
  step "node by node from $RELEASED_WITH_MIRRORS, and back" upgrade_test rolling_test "$RELEASED_WITH_MIRRORS" --hold-level
  step "node by node from $RELEASED_AS_0_3_0, and back" upgrade_test rolling_test "$RELEASED_AS_0_3_0" --hold-level
  step "node by node from $RELEASED_AS_0_4_0, and back" upgrade_test rolling_test "$RELEASED_AS_0_4_0" --hold-level
}
