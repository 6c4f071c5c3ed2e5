# shellcheck shell=bash
# ./dev failover [args…]: how long writers wait when a node is lost. bench_failover.py measures Kafka's clients on much data, beside
# Apache Kafka. Any flag of walrus-failover chooses that program instead, which has short trials of many kinds of faults.

failover_exercises() {
  build release walrusd walrus-cli walrus-failover
  local program
  program=$(program release walrus-failover)
  "$program" --folder "$BUILD_ROOT" "$@"
}

dev_failover() {
  local argument exercises=0 prebuilt=0 help=0 built=()
  for argument in "$@"; do
    case ${argument%%=*} in
      --how | --trials | --nodes | --writers | --segment-entries | --away | --folder | --verbose) exercises=1 ;;
      --programs) prebuilt=1 ;;
      -h | --help) help=1 ;;
    esac
  done
  if [ $exercises -eq 1 ]; then
    [ $prebuilt -eq 0 ] || fail "--programs does not go with the flags of walrus-failover" "see ./dev failover --help"
    failover_exercises "$@"
    return
  fi
  if [ $help -eq 0 ]; then
    [ "$(id -u)" -eq 0 ] || fail "./dev failover needs root, for its emulated volumes" "without them: ./dev failover --how kill"
    if [ $prebuilt -eq 0 ]; then
      ensure_deps bench
      build release walrusd emulated-volume
      built=(--built "$(program release walrusd)" "$(program release emulated-volume)")
    fi
  fi
  PYTHONPATH=$ROOT/tools/dev exec "$ROOT/bench/scripts/bench_failover.py" "$@" --directory "$BUILD_ROOT/ecosystem" "${built[@]}"
}
