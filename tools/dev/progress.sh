# shellcheck shell=bash
# How far a build is. On a terminal one line is rewritten; elsewhere a line is added every PROGRESS_INTERVAL seconds.

PROGRESS_INTERVAL=15

# progress_line <steps done> <steps> <seconds so far>. The first steps say little about the others.
progress_line() {
  local finished=$1 steps=$2 elapsed=$3 left
  printf '    %d of %d steps in %d:%02d' "$finished" "$steps" $((elapsed / 60)) $((elapsed % 60))
  [ "$finished" -gt 0 ] && [ "$elapsed" -ge "$PROGRESS_INTERVAL" ] || return 0
  left=$((elapsed * (steps - finished) / finished))
  if [ "$left" -lt 45 ]; then printf ', less than a minute left'; else printf ', about %d min left' $(((left + 30) / 60)); fi
}

# ninja_with_progress <ninja's arguments…>: passes on what the compiler says, and shows progress in place of each step.
ninja_with_progress() {
  NINJA_STATUS='[step %f of %t] ' ninja "$@" 2>&1 | {
    local line part finished=0 steps=0 started=$SECONDS shown=$SECONDS erase=
    [ ! -t 2 ] || erase=$'\r\e[K'
    while :; do
      if IFS= read -r -t 1 part; then
        line+=$part
        if [[ $line =~ ^\[step\ ([0-9]+)\ of\ ([0-9]+)\] ]]; then
          finished=${BASH_REMATCH[1]} steps=${BASH_REMATCH[2]}
        elif [[ $line != 'ninja: Entering directory'* && $line != 'ninja: no work to do.' ]]; then
          printf '%s\n' "$erase$line"
        fi
        line=
      elif [ $? -gt 128 ]; then  # a second without a whole line
        line+=$part
      else
        break
      fi
      if [ -n "$erase" ]; then
        printf '%s' "$erase$(progress_line "$finished" "$steps" $((SECONDS - started)))"
      elif [ $((SECONDS - shown)) -ge "$PROGRESS_INTERVAL" ]; then
        shown=$SECONDS
        printf '%s\n' "$(progress_line "$finished" "$steps" $((SECONDS - started)))"
      fi
    done
    printf '%s' "$erase"
  } >&2
}
