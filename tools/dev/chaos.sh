# shellcheck shell=bash
# ./dev chaos [--minutes N]: real nodes under real faults, twice for one minute by default: with the clients of walrus-chaos, and
# with applications of Kafka's current clients (tests/histories/README.md). With other arguments only the first runs
# (walrus-chaos --help), and with --histories only the second. Data is beside the build (a disk, not a tmpfs), and is kept after
# a failure. --links runs the lasting faults of tests/links/README.md.

chaos_histories() {
  build dev walrusd walrus-nemesis
  PYTHONPATH="$ROOT/tools/dev:$ROOT/tests/harness:$ROOT/tests/differential" python3 -B "$ROOT/tests/histories/run.py" \
    --directory "$BUILD_ROOT/ecosystem" --nemesis "$(program dev walrus-nemesis)" "$@"
}

chaos_links() {
  ensure_deps test links
  build dev walrusd walrus-cli
  PYTHONPATH="$ROOT/tools/dev:$ROOT/tests/harness:$ROOT/tests/differential" python3 -B "$ROOT/tests/links/run.py" \
    --directory "$BUILD_ROOT/ecosystem" --walrusd "$(program dev walrusd)" --walrus-cli "$(program dev walrus-cli)" "$@"
}

dev_chaos() {
  local only_histories=0 length=() arguments=()
  while [ $# -gt 0 ]; do
    case $1 in
      --minutes)
        [ $# -gt 1 ] || fail "--minutes needs a number"
        length=(--seconds $(($2 * 60)))
        shift
        ;;
      --histories) only_histories=1 ;;
      --links)
        shift
        chaos_links "$@"
        return
        ;;
      --exercises)
        shift
        "$ROOT/dev" failover --how all --trials 1 "$@"
        return
        ;;
      *) arguments+=("$1") ;;
    esac
    shift
  done
  if [ $only_histories -eq 1 ]; then
    chaos_histories "${length[@]}" "${arguments[@]}"
    return
  fi
  build dev walrusd walrus-cli walrus-chaos
  step "the clients of walrus-chaos" "$(program dev walrus-chaos)" --folder "$BUILD_ROOT" "${length[@]}" "${arguments[@]}"
  [ ${#arguments[@]} -eq 0 ] || return 0
  # The default seccomp profiles of Docker and containerd forbid io_uring.
  step "applications of Kafka's current clients, and nodes without io_uring" chaos_histories --disable-io-uring "${length[@]}"
}
