# shellcheck shell=bash
# ./dev bench [arguments of walrus-bench…]. A workload without --addr runs against a fresh node, whose data is beside the
# build (a disk, not a tmpfs) and is removed afterwards. `engine` and `restart` measure the storage engine without a node.
#
# Other measurements: `budget` compares the cost of a request with tests/budget/budget.txt. `cluster` prints a table of three
# nodes. `kafka`, `groups` and `start` print walrusd beside Apache Kafka. `compare` (other systems and the machine's limits), `curves` (growth of
# cost) and `flame` (processor time of a node) write plots into build/plots/. So does `partitions` (restarts with many of them).
# `state` prints what large metadata costs, and `year` checks that nodes level off under churn. `overload` plots goodput against load.
# `memory` puts nodes with little memory under many loads at once.
#
# With --package as the first argument, walrusd is compiled as in the packages. That preset has no load generators.

BENCH_SERVER_PRESET=release

bench_build() {
  local each others=()
  for each in "$@"; do
    if [ "$each" = walrusd ]; then build "$BENCH_SERVER_PRESET" walrusd; else others+=("$each"); fi
  done
  [ ${#others[@]} = 0 ] || build release "${others[@]}"
}

bench_program() {
  if [ "$1" = walrusd ]; then program "$BENCH_SERVER_PRESET" walrusd; else program release "$1"; fi
}

refuse_package() {
  [ "$BENCH_SERVER_PRESET" = release ] || fail "--package does not apply: this benchmark starts no walrusd"
}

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
  "$(bench_program walrusd)" --data-dir "$BENCH_DATA" --client-port "$BENCH_PORT" --raft-port "$(free_port 6391)" \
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

# These counts do not depend on the load of the machine, so the gate checks them. They are those of the preset dev, whose
# programs are less optimized than the packages'.
bench_budget() {
  build dev walrus-budget
  "$(program dev walrus-budget)" --budget "$ROOT/tests/budget/budget.txt" --device-budget "$ROOT/tests/budget/device.txt" \
    --dir "$BUILD_ROOT" "$@"
}

bench_cluster() {
  bench_build walrusd walrus-cli walrus-bench
  PYTHONPATH=$ROOT/tools/dev "$ROOT/bench/scripts/bench_cluster.py" "$@" --directory "$BUILD_ROOT" \
    --programs "$(bench_program walrusd)" "$(bench_program walrus-cli)" "$(bench_program walrus-bench)"
}

# run_on_network <preset> <script in tests/> [arguments…]: for nodes in network namespaces.
run_on_network() {
  ensure_deps test links
  local each programs=(walrusd walrus-cli walrus-bench emulated-volume) paths=()
  if [ "$1" = dev ]; then build dev "${programs[@]}"; else bench_build "${programs[@]}"; fi
  for each in "${programs[@]}"; do
    if [ "$1" = dev ]; then paths+=("$(program dev "$each")"); else paths+=("$(bench_program "$each")"); fi
  done
  PYTHONPATH="$ROOT/tools/dev:$ROOT/bench/scripts:$ROOT/tests/links:$ROOT/tests/harness:$ROOT/tests/differential:$ROOT/tests/overload" \
    python3 -B "$ROOT/tests/$2" "${@:3}" --directory "$BUILD_ROOT" --programs "${paths[@]}"
}
bench_overload() { run_on_network release overload/benchmark.py "$@"; }
bench_memory() { run_on_network release memory/limited/run.py "$@"; }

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
  bench_build "${programs[@]}"
  for each in "${programs[@]}"; do paths+=("$(bench_program "$each")"); done
  PYTHONPATH=$ROOT/tools/dev "$ROOT/bench/scripts/bench_$name.py" "$@" --directory "$BUILD_ROOT" --programs "${paths[@]}"
}

dev_bench() {
  if [ "${1:-}" = --package ]; then
    BENCH_SERVER_PRESET=package
    shift
  fi
  case ${1:-} in
    compare | curves | flame | groups | kafka | mirror | partitions | start | state | year)
      bench_script "$@"
      return
      ;;
    budget)
      refuse_package
      shift
      bench_budget "$@"
      return
      ;;
    cluster | memory | overload)
      "bench_$1" "${@:2}"
      return
      ;;
  esac
  needs_node "$@" || refuse_package
  bench_build walrusd walrus-bench
  if needs_node "$@"; then
    start_bench_node
    set -- "$@" --addr "127.0.0.1:$BENCH_PORT"
  fi
  # Without --dir, data goes beside the build: a disk, not a tmpfs.
  if [[ "${1:-}" = engine || "${1:-}" = restart ]] && [[ " $* " != *" --dir"* ]]; then set -- "$@" --dir "$BUILD_ROOT"; fi
  "$(bench_program walrus-bench)" "${@:---help}"
}
