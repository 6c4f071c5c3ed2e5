# shellcheck shell=bash
# ./dev upgrade: builds the released versions from git, and takes their clusters and example programs to this one.

RELEASED=5a2a044
RELEASED_WITH_KAFKA=b5de339
RELEASED_WITH_TRANSACTIONS=55f43fe

build_released() {
  local commit=$1 folder=$2
  say "building $commit in $folder"
  mkdir -p "$folder"
  git archive "$commit" | tar -x -C "$folder"
  cmake -S "$folder" --preset release >"$folder/configure.log"
  ninja -C "$folder/build/release" -j "$JOBS" --quiet walrusd
}

dev_upgrade() {
  local old new
  old=$(build_dir released) new=$(build_dir release)
  build release walrusd walrus-cli secured_test walrus_store_package walrus_client_package
  build_released "$RELEASED" "$old"
  local before=$old/build/release/src/server/walrusd
  step "its examples, with today's libraries" "$ROOT/tests/package/packages_test" "$new" "$old" clang++-19 -fuse-ld=lld-19
  PYTHONPATH=$ROOT/tests/harness step "node by node, under load" "$ROOT/tests/upgrade/rolling_test" "$before" "$new/src/server/walrusd"
  WALRUSD_BEFORE=$before step "from there to TLS and users" "$new/tests/security/secured_test" --gtest_filter='ChangeToTls.*'
  old=$(build_dir "released-$RELEASED_WITH_KAFKA")
  build_released "$RELEASED_WITH_KAFKA" "$old"
  before=$old/build/release/src/server/walrusd
  PYTHONPATH=$ROOT/tests/harness step "node by node from there" "$ROOT/tests/upgrade/rolling_test" "$before" "$new/src/server/walrusd"
  PYTHONPATH=$ROOT/tests/harness step "to transactions and compaction" "$ROOT/tests/upgrade/kafka_features_test" "$before" \
    "$new/src/server/walrusd"
  old=$(build_dir "released-$RELEASED_WITH_TRANSACTIONS")
  build_released "$RELEASED_WITH_TRANSACTIONS" "$old"
  PYTHONPATH=$ROOT/tests/harness step "node by node from there" "$ROOT/tests/upgrade/rolling_test" "$old/build/release/src/server/walrusd" \
    "$new/src/server/walrusd"
}
