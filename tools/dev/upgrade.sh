# shellcheck shell=bash
# ./dev upgrade: builds the released version from git, and takes its clusters and its example programs to this one.

RELEASED=5a2a044

dev_upgrade() {
  local old new
  old=$(build_dir released) new=$(build_dir release)
  build release walrusd walrus-cli secured_test walrus_store_package walrus_client_package
  say "building $RELEASED in $old"
  mkdir -p "$old"
  git archive "$RELEASED" | tar -x -C "$old"
  cmake -S "$old" --preset release >"$old/configure.log"
  ninja -C "$old/build/release" -j "$JOBS" --quiet walrusd
  local before=$old/build/release/src/server/walrusd
  step "its examples, with today's libraries" "$ROOT/tests/package/packages_test" "$new" "$old" clang++-19 -fuse-ld=lld-19
  PYTHONPATH=$ROOT/tests/harness step "node by node, under load" "$ROOT/tests/upgrade/rolling_test" "$before" "$new/src/server/walrusd"
  WALRUSD_BEFORE=$before step "from there to TLS and users" "$new/tests/security/secured_test" --gtest_filter='ChangeToTls.*'
}
