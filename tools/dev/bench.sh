# shellcheck shell=bash
# ./dev bench [arguments of walrus-bench…]. A workload without --addr runs against a fresh node, whose data is beside the
# build (a disk, not a tmpfs) and is removed afterwards. `engine` and `restart` measure the storage engine without a node.
#
# Other measurements: `budget` compares the cost of a request with tests/budget/budget.txt. `cluster` prints a table of three
# nodes. `kafka`, `groups` and `start` print walrusd beside Apache Kafka. `compare` (other systems and the machine's limits), `curves` (growth of
# cost) and `flame` (processor time of a node) write plots into build/plots/. So does `partitions` (restarts with many of them).
# `state` prints what large metadata costs, and `year` checks that nodes level off under churn.

answers() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

free_port() {
  local port=$1
  while answers "$port"; do port=$((port + 1)); done
  printf '%s' "$port"
}

start_bench_node() {
  BENCH_DATA=$(mktemp -d "$BUILD_ROOT/bench.XXXXXX")
  BENCH_PORT=$(free_port 9391)
  say "starting a node on 127.0.0.1:$BENCH_PORT, data in $BENCH_DATA"
  # shellcheck disable=SC2094  # the node and its stderr both append to the log
  "$(program release walrusd)" --data-dir "$BENCH_DATA" --client-port "$BENCH_PORT" --raft-port "$(free_port 6391)" \
    --log-file "$BENCH_DATA/node.log" </dev/null >/dev/null 2>>"$BENCH_DATA/node.log" &
  BENCH_NODE=$!
  trap stop_bench_node EXIT
  local deadline=$((SECONDS + 30))
  until answers "$BENCH_PORT"; do
    kill -0 "$BENCH_NODE" 2>/dev/null || fail "the node has ended: $(tail -n 3 "$BENCH_DATA/node.log")"
    [ $SECONDS -lt $deadline ] || fail "the node does not answer" "its log: $BENCH_DATA/node.log"
    sleep 0.05
  done
}

stop_bench_node() {
  kill -TERM "$BENCH_NODE" 2>/dev/null || true
  wait "$BENCH_NODE" || true
  rm -r "$BENCH_DATA"
}

# True for a workload that names no server.
needs_node() {
  local argument
  case ${1:-} in
    '' | -* | raw-sync | echo-server | engine | restart | chart) return 1 ;;
  esac
  for argument in "$@"; do
    case $argument in --addr | --addr=* | -h | --help) return 1 ;; esac
  done
}

# These counts do not depend on the load of the machine, so the gate checks them. All that they count is optimized in
# the preset dev, too.
bench_budget() {
  build dev walrus-budget
  "$(program dev walrus-budget)" --budget "$ROOT/tests/budget/budget.txt" --device-budget "$ROOT/tests/budget/device.txt" \
    --dir "$BUILD_ROOT" "$@"
}

bench_cluster() {
  build release walrusd walrus-cli walrus-bench
  "$ROOT/tools/dev/bench_cluster.py" "$@" --directory "$BUILD_ROOT" \
    --programs "$(program release walrusd)" "$(program release walrus-cli)" "$(program release walrus-bench)"
}

# bench_script <name> [arguments…]
bench_script() {
  local name=$1
  shift
  local each programs=(walrusd walrus-bench) paths=()
  case $name in
    curves) programs+=(metadata_benchmark) ;;
    kafka) programs+=(kafka-load emulated-volume) ;;
    mirror | start) programs=(walrusd) ;;
    state) programs+=(add_evicted_segments) ;;
  esac
  build release "${programs[@]}"
  for each in "${programs[@]}"; do paths+=("$(program release "$each")"); done
  "$ROOT/tools/dev/bench_$name.py" "$@" --directory "$BUILD_ROOT" --programs "${paths[@]}"
}

dev_bench() {
  case ${1:-} in
    compare | curves | flame | groups | kafka | mirror | partitions | start | state | year)
      bench_script "$@"
      return
      ;;
    budget)
      shift
      bench_budget "$@"
      return
      ;;
    cluster)
      shift
      bench_cluster "$@"
      return
      ;;
  esac
  build release walrusd walrus-bench
  if needs_node "$@"; then
    start_bench_node
    set -- "$@" --addr "127.0.0.1:$BENCH_PORT"
  fi
  # Without --dir, data goes beside the build: a disk, not a tmpfs.
  if [[ "${1:-}" = engine || "${1:-}" = restart ]] && [[ " $* " != *" --dir"* ]]; then set -- "$@" --dir "$BUILD_ROOT"; fi
  "$(program release walrus-bench)" "${@:---help}"
}
