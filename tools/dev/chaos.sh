# shellcheck shell=bash
# ./dev chaos [--minutes N] [args…]: real nodes under real faults (walrus-chaos --help); for one minute by default. Data is
# beside the build (a disk, not a tmpfs), and is kept after a failure.

dev_chaos() {
  build dev walrusd walrus-cli walrus-chaos
  local program arguments=()
  program=$(program dev walrus-chaos)
  while [ $# -gt 0 ]; do
    case $1 in
      --minutes)
        [ $# -gt 1 ] || fail "--minutes needs a number"
        arguments+=(--seconds $(($2 * 60)))
        shift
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
  "$program" --folder "$BUILD_ROOT" "${arguments[@]}"
}
