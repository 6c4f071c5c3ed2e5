# shellcheck shell=bash
# The tools that are newer than Debian's. ./dev does not install them; tools/dev/install_toolchain does, for containers.

# missing_tool <name> <major.minor> <command…>: names the tool unless the command prints that version or a later one.
missing_tool() {
  local name=$1 wanted=$2 said
  shift 2
  if ! said=$("$@" 2>/dev/null) || [[ ! $said =~ ([0-9]+)\.([0-9]+) ]]; then
    printf '%s %s (there is no %s)\n' "$name" "${wanted%.0}" "$1"
  elif ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] < ${wanted%.*} * 1000 + ${wanted#*.})); then
    printf '%s %s (%s is %s)\n' "$name" "${wanted%.0}" "$1" "${BASH_REMATCH[0]}"
  fi
}

# Prints on one line what the build needs and the PATH lacks, or nothing.
missing_toolchain() {
  [ "${WALRUS_NO_DEPS:-}" != 1 ] || return 0
  local missing
  missing=$(
    missing_tool GCC 16.0 g++ -dumpfullversion
    missing_tool CMake 4.4 cmake --version
    missing_tool Node.js 26.0 node --version
  )
  printf '%s' "${missing//$'\n'/, }"
}
