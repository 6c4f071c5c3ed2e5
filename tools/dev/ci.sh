# shellcheck shell=bash
# ./dev ci [options]: chooses among the steps of ci_steps.sh, runs all of them, also after one has failed, and lists their times.

# A file for each step that was chosen and has not passed since. It holds the first new seed and the base commit of that run,
# so that --failed repeats the same check.
CI_UNFINISHED=$BUILD_ROOT/unfinished-steps
# The tests that the current step has skipped, one a line.
export SKIPPED_TESTS=$BUILD_ROOT/skipped-tests

# ci_names <part…>: the steps of these parts, in this order.
ci_names() {
  local part
  for part in "$@"; do awk -v part="$part" '$1 == part { print $2 }' <<<"$CI_STEPS"; done
}

ci_title() { awk -v name="$1" '$2 == name { $1 = $2 = ""; print substr($0, 3) }' <<<"$CI_STEPS"; }

# The commit at which the work in this clone began: where it leaves its upstream branch, or else the first commit that the clone had.
# Prints nothing if that is unknown.
ci_default_base() {
  git merge-base HEAD '@{upstream}' 2>/dev/null ||
    git merge-base HEAD "$(git reflog --format=%H 2>/dev/null | tail -n 1)" 2>/dev/null || true
}

# ci_read_options <argument…>: sets `chosen`, `base` and `again`.
ci_read_options() {
  local parts=(quick readme gate) full=() only=() name has_parts='' has_base=''
  while [ $# -gt 0 ]; do
    case $1 in
      --quick) parts=(quick) has_parts=1 ;;
      --readme-first) parts=(readme quick gate) has_parts=1 ;;
      --full) full=(full) ;;
      --all) base='' has_base=1 ;;
      --failed) again=1 ;;
      --since=* | --only=*) set -- "$1" "${1%%=*}" "${1#*=}" "${@:2}" ;;
      --since)
        base=$(git rev-parse --quiet --verify "${2:-}^{commit}") || fail "--since needs a commit, not '${2:-}'"
        has_base=1
        shift
        ;;
      --only)
        [[ ${2:-} == *[!,\ ]* ]] || fail "--only needs a step" "./dev ci --list names them"
        for name in ${2//,/ }; do
          [ -n "$(ci_title "$name")" ] || fail "there is no step $name" "the steps: $(ci_names quick readme gate full | xargs)"
          only+=("$name")
        done
        shift
        ;;
      --list)
        awk '{ print substr($0, index($0, " " $2) + 1) ($1 == "full" ? " (--full)" : "") }' <<<"$CI_STEPS"
        exit
        ;;
      *) fail "./dev ci takes --quick, --readme-first, --full, --only, --failed, --list, --since and --all, not $1" ;;
    esac
    shift
  done
  [ -z "$again" ] || [ -z "${only[*]}${full[*]}$has_parts$has_base" ] || fail "--failed repeats steps as they ran, and takes no other option"
  [ -z "${only[*]}" ] || [ -z "$has_parts" ] || fail "--only goes with neither --quick nor --readme-first"
  if [ -z "$again${only[*]}" ]; then
    mapfile -t chosen < <(ci_names "${parts[@]}" "${full[@]}")
    return
  fi
  for name in $(ci_names quick readme gate full); do
    if [[ " ${only[*]} " == *" $name "* || ($again && -f $CI_UNFINISHED/$name) ]]; then chosen+=("$name"); fi
  done
}

ci_is_chosen() { [[ " ${chosen[*]} " == *" $1 "* ]]; }

# ci_run <step>: adds a line to `summary`.
ci_run() {
  local name=$1 started=$SECONDS failures=${#FAILED_STEPS[@]} skips=${#SKIPPED_STEPS[@]} outcome=passed
  # shellcheck disable=SC2034  # the steps read them
  read -r CI_NEW_SEED CI_BASE <"$CI_UNFINISHED/$name"
  ci_manage_background "$name"
  rm -f "$SKIPPED_TESTS"
  step "$name ($(ci_title "$name"))" "ci_step_${name//-/_}"
  if [ ${#FAILED_STEPS[@]} -gt "$failures" ]; then
    outcome=FAILED
  elif [ ${#SKIPPED_STEPS[@]} -gt "$skips" ]; then
    outcome=SKIPPED
  else
    rm -f "$CI_UNFINISHED/$name"
    [ ! -s "$SKIPPED_TESTS" ] || outcome+=", but these tests were SKIPPED: $(xargs <"$SKIPPED_TESTS")"
  fi
  summary+=("$(printf '%-12s %5d s  %s' "$name" $((SECONDS - started)) "$outcome")")
}

ci_run_all() {
  local chosen=() summary=() again='' base name started=$SECONDS
  base=$(ci_default_base)
  ci_read_options "$@"
  if [ ${#chosen[@]} -eq 0 ]; then
    [ -d "$CI_UNFINISHED" ] || fail "./dev ci has not run in $BUILD_ROOT yet"
    say "nothing to repeat: each step that has run here passed the last time"
    return
  fi
  mkdir -p "$CI_UNFINISHED"
  for name in "${chosen[@]}"; do
    [ -n "$again" ] || printf '%s %s\n' $((1000 + SRANDOM)) "$base" >"$CI_UNFINISHED/$name"
  done
  for name in "${chosen[@]}"; do ci_run "$name"; done
  say "the steps took $((SECONDS - started)) s"
  hint "${summary[@]}"
  [ ${#FAILED_STEPS[@]} -eq 0 ] || say "to repeat those that failed: ./dev ci --failed"
  require_steps_passed
  say "ci passed in $((SECONDS - started)) s"
}

dev_ci() {
  local part
  # shellcheck source=/dev/null
  for part in test lint libraft ci_steps; do source "$ROOT/tools/dev/$part.sh"; done
  ci_run_all "$@"
}
