# shellcheck shell=bash
# ./dev sim [args…]: whole clusters on virtual time (walrus-sim --help); without arguments 200 seeds, on all cores.
# ./dev sim --all-cores N [args…]: N seeds from 1 or from --seed, on all cores.
# ./dev sim --probes N [args…]: the same; also fails if a probe of base/code_probe.h is never reached.
# ./dev sim --crash-points [args…]: power cuts of the storage engine, one at every change of its disk (walrus-crash-points
# --help). Without arguments also of the embedded store, which takes longer (WALRUS_POWER_CUT_RUNS=n: n programs).
# ./dev sim --planted-bugs: with the bugs of base/planted_bug.h built in, one at a time; fails when one of them is not
# found within 200 seeds.
# ./dev sim --raft-assertions [any of these]: with a libraft that has its assertions (libraft.sh).

# sim_on_all_cores <program> <seeds> [arguments…]: divides the seeds among the cores. Fails if one of them fails.
# With $probes, each core writes the counts of its probes to a file in that folder.
sim_on_all_cores() {
  local program=$1 seeds=${2:-} first=1 arguments=() job each pids=() status=0
  [[ $seeds =~ ^[1-9][0-9]*$ ]] || fail "the number of seeds is missing, or is not a number: '$seeds'"
  shift 2
  while [ $# -gt 0 ]; do
    if [ "$1" = --seed ]; then
      first=${2:-}
      [[ $first =~ ^(0|[1-9][0-9]{0,17})$ ]] || fail "--seed needs a number, not '$first'"
      shift
    else
      arguments+=("$1")
    fi
    shift
  done
  for ((job = JOBS; seeds > 0; --job, first += each, seeds -= each)); do
    each=$(((seeds + job - 1) / job))
    "$program" --seed "$first" --seeds "$each" ${probes:+--probes-to "$probes/$job"} "${arguments[@]}" &
    pids+=($!)
  done
  for job in "${pids[@]}"; do wait "$job" || status=1; done
  return $status
}

# sim_with_probes <program> <seeds> [arguments…]: prints how often each probe was reached, the rarest first.
sim_with_probes() {
  local probes=$BUILD_ROOT/probes
  rm -rf "$probes"
  mkdir -p "$probes"
  sim_on_all_cores "$@" || return
  awk -F'\t' '{ hits[$2] += $1 } END { for (name in hits) printf "%9d  %s\n", hits[name], name }' "$probes"/* |
    sort -n | tee "$probes.txt"
  if [ ! -s "$probes.txt" ] || grep -q '^ *0 ' "$probes.txt"; then
    fail "no seed has reached the probes with a count of 0" "give a workload of tests/sim/workloads a way to reach them"
  fi
}

# The program of tests/unit/embedded/power_cuts.h, with the power cut at every change.
cut_embedded_store() {
  build dev store_power_cut_test
  say "power cuts of the embedded store, at every change: about ten minutes for each program"
  WALRUS_POWER_CUT_RUNS=${WALRUS_POWER_CUT_RUNS:-1} "$(build_dir dev)/tests/unit/embedded/store_power_cut_test" \
    --gtest_filter='*NothingThatWasAcknowledged*'
}

dev_sim() {
  local program=walrus-sim embedded=no probes='' argument
  for argument in "$@"; do
    shift
    if [ "$argument" = --raft-assertions ]; then
      # shellcheck source=tools/dev/libraft.sh
      source "$ROOT/tools/dev/libraft.sh"
      use_libraft_with_assertions
    else
      set -- "$@" "$argument"
    fi
  done
  if [ "${1:-}" = --planted-bugs ]; then
    program=walrus-sim-planted
    shift
    [ $# -gt 0 ] || set -- --seeds 200 --hunt all
  fi
  if [ "${1:-}" = --crash-points ]; then
    program=walrus-crash-points
    shift
    [ $# -gt 0 ] || embedded=yes
  elif [ "$program" = walrus-sim ] && [ $# -eq 0 ]; then
    set -- --all-cores 200
  fi
  build dev "$program"
  program=$(program dev "$program")
  if [ "${1:-}" = --all-cores ]; then
    sim_on_all_cores "$program" "${@:2}"
  elif [ "${1:-}" = --probes ]; then
    sim_with_probes "$program" "${@:2}"
  else
    "$program" "$@"
  fi
  [ $embedded = no ] || cut_embedded_store
}
