# shellcheck shell=bash
# ./dev run: three nodes on 127.0.0.1, and a shell on the first. The data stays for the next run.

RUN_DATA=${WALRUS_RUN_DATA:-$ROOT/data}
CLIENT_PORT=${WALRUS_RUN_CLIENT_PORT:-9091}
RAFT_PORT=${WALRUS_RUN_RAFT_PORT:-6001}
KAFKA_PORT=${WALRUS_RUN_KAFKA_PORT:-19092}
ADMIN_PORT=${WALRUS_RUN_ADMIN_PORT:-9190}
NODES=(1 2 3)
STARTED=()  # process ids, in the order of NODES

client_port() { printf '%s' $((CLIENT_PORT + $1 - 1)); }
raft_port() { printf '%s' $((RAFT_PORT + $1 - 1)); }
kafka_port() { printf '%s' $((KAFKA_PORT + $1 - 1)); }
admin_port() { printf '%s' $((ADMIN_PORT + $1 - 1)); }
node_log() { printf '%s' "$RUN_DATA/node_$1.log"; }

answers() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

check_ports() {
  local node port
  for node in "${NODES[@]}"; do
    for port in "$(client_port "$node")" "$(raft_port "$node")" "$(kafka_port "$node")" "$(admin_port "$node")"; do
      ! answers "$port" || fail "port $port is in use, and node $node needs it" \
        "another ./dev run? stop it first (who it is: ss -ltnp 'sport = :$port')" \
        "or choose other ports: WALRUS_RUN_CLIENT_PORT=19091 WALRUS_RUN_RAFT_PORT=16001 WALRUS_RUN_KAFKA_PORT=29092 WALRUS_RUN_ADMIN_PORT=19190 ./dev run"
    done
  done
}

start_node() {
  local node=$1 join=()
  [ "$node" = 1 ] || join=(--join "127.0.0.1:$(raft_port 1)")
  # shellcheck disable=SC2094  # the node and its stderr both append to the log
  # In another session, so that Ctrl-C reaches the shell only; stop_nodes ends the nodes.
  setsid "$WALRUSD" --node-id "$node" --data-dir "$RUN_DATA" \
    --client-port "$(client_port "$node")" --raft-port "$(raft_port "$node")" --kafka-port "$(kafka_port "$node")" \
    --admin-port "$(admin_port "$node")" --log-file "$(node_log "$node")" "${join[@]}" </dev/null >>"$(node_log "$node")" 2>&1 &
  STARTED+=($!)
}

# Ends ./dev run with the last log lines of the node that has ended.
report_dead_node() {
  local node=$1
  hint "the end of $(node_log "$node"):"
  tail -n 10 "$(node_log "$node")" | sed 's/^/    | /' >&2
  fail "node $node has ended by itself"
}

check_alive() {
  local i
  for i in "${!STARTED[@]}"; do
    kill -0 "${STARTED[$i]}" 2>/dev/null || report_dead_node "${NODES[$i]}"
  done
}

# A node that counts all nodes as voters and knows the leader.
formed() {
  local metrics
  metrics=$("$WALRUS_CLI" --addr "127.0.0.1:$(client_port "$1")" metrics 2>/dev/null) || return 1
  grep -Eq "\"cluster_size\": *${#NODES[@]}\b" <<<"$metrics" &&
    grep -Eq "\"voters\": *${#NODES[@]}\b" <<<"$metrics" && grep -Eq '"leader_id": *[1-9]' <<<"$metrics"
}

wait_until_formed() {
  local node deadline=$((SECONDS + 60))
  for node in "${NODES[@]}"; do
    until formed "$node"; do
      check_alive
      [ $SECONDS -lt $deadline ] || fail "the cluster has not formed within a minute" "logs: $RUN_DATA/node_*.log"
      sleep 0.05
    done
  done
}

stop_nodes() {
  [ ${#STARTED[@]} -gt 0 ] || return 0
  trap '' INT TERM HUP PIPE
  set +e  # a message that cannot be written (closed terminal or pipe) must not keep the nodes running
  say "stopping the nodes"
  local pid deadline=$((SECONDS + 20))
  kill -TERM "${STARTED[@]}" 2>/dev/null
  for pid in "${STARTED[@]}"; do
    while kill -0 "$pid" 2>/dev/null; do
      if [ $SECONDS -ge $deadline ]; then
        hint "process $pid does not stop; killing it"
        kill -KILL "$pid" 2>/dev/null
        break
      fi
      sleep 0.05
    done
  done
  STARTED=()
  say "stopped; the data is in $RUN_DATA"
}

describe() {
  say "three nodes are up"
  local i
  for i in "${!NODES[@]}"; do
    hint "node ${NODES[$i]}: clients 127.0.0.1:$(client_port "${NODES[$i]}"), raft 127.0.0.1:$(raft_port "${NODES[$i]}"), admin 127.0.0.1:$(admin_port "${NODES[$i]}"), pid ${STARTED[$i]}, log $(node_log "${NODES[$i]}")"
  done
  hint "data:    $RUN_DATA/node_*" \
    "talk:    $WALRUS_CLI --addr 127.0.0.1:$(client_port 1)" \
    "try:     REGISTER logs, PUT logs \"hello\", GET logs, STATE logs, METRICS" \
    "Kafka:   echo hello | kcat -b 127.0.0.1:$(kafka_port 1) -P -t logs" \
    "console: http://127.0.0.1:$(admin_port 1)/"
}

stay() {
  say "Ctrl-C stops the nodes"
  trap 'exit 0' INT TERM HUP
  while :; do
    wait -n "${STARTED[@]}" || true
    check_alive
  done
}

# A script's background process ignores SIGINT, and a shell cannot undo that for itself.
listen_to_interrupts() {
  if [ "$(trap -p INT)" = "trap -- '' SIGINT" ]; then exec env --default-signal=INT "$ROOT/dev" run; fi
}

dev_run() {
  listen_to_interrupts
  check_ports
  build dev walrusd walrus-cli
  WALRUSD=$(program dev walrusd)
  WALRUS_CLI=$(program dev walrus-cli)
  mkdir -p "$RUN_DATA" || fail "cannot create $RUN_DATA"
  trap stop_nodes EXIT
  trap 'exit 130' INT TERM HUP
  local node
  for node in "${NODES[@]}"; do start_node "$node"; done
  wait_until_formed
  describe
  if [ -t 0 ] && [ -t 1 ]; then
    trap '' INT  # Ctrl-C is for the shell
    (trap - INT && exec "$WALRUS_CLI" --addr "127.0.0.1:$(client_port 1)") || true
  else
    stay
  fi
}
