# shellcheck shell=bash
# Messages of ./dev. They go to stderr, so that stdout has only the output of the program that is run.

if [ -t 2 ] && [ -z "${NO_COLOR:-}" ]; then
  BOLD=$'\e[1m' RED=$'\e[31m' PLAIN=$'\e[0m'
else
  BOLD='' RED='' PLAIN=''
fi

say() { printf '%s\n' "${BOLD}==>${PLAIN} $*" >&2; }
hint() { printf '    %s\n' "$@" >&2; }

# fail <what went wrong> [what to do about it]…
fail() {
  printf '%s\n' "${RED}error:${PLAIN} $1" >&2
  shift
  [ $# -eq 0 ] || hint "$@"
  exit 1
}

FAILED_STEPS=() SKIPPED_STEPS=()
SKIPPED_STATUS=77

# skip <what is lacking>: ends a step that cannot run on this machine. It has not passed.
skip() {
  say "SKIPPED: $1"
  exit $SKIPPED_STATUS
}

# step <title> <command…>: runs the command in a subshell and prints how long it took. After a failure the next steps still
# run; require_steps_passed reports it. Not for a condition (if, ||), in which bash ignores the command's errors.
step() {
  local title=$1 started=$SECONDS status
  shift
  say "$title"
  set +e
  (
    set -e
    FAILED_STEPS=() SKIPPED_STEPS=()
    "$@"
    require_steps_passed
  )
  status=$?
  set -e
  [ $status -ne 130 ] || exit $status  # Ctrl-C
  if [ $status -eq 0 ]; then
    say "$title: $((SECONDS - started)) s"
  elif [ $status -eq $SKIPPED_STATUS ]; then
    say "$title: ${RED}SKIPPED${PLAIN}, as a whole or in part"
    SKIPPED_STEPS+=("$title")
  else
    say "$title: ${RED}FAILED${PLAIN} after $((SECONDS - started)) s"
    FAILED_STEPS+=("$title")
  fi
}

require_steps_passed() {
  [ ${#FAILED_STEPS[@]} -eq 0 ] || fail "these steps failed; their output is above" "${FAILED_STEPS[@]}"
  [ ${#SKIPPED_STEPS[@]} -gt 0 ] || return 0
  say "nothing failed, but these steps were skipped and have not passed; their output above says what is lacking"
  hint "${SKIPPED_STEPS[@]}"
  exit $SKIPPED_STATUS
}
