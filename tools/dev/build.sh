# shellcheck shell=bash
# Configures and builds a preset (CMakePresets.json) below $WALRUS_BUILD_DIR.

BUILD_ROOT=${WALRUS_BUILD_DIR:-$ROOT/build}
JOBS=${WALRUS_JOBS:-$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)}
# With jemalloc and huge pages, the compiler and clang-tidy take less time.
FAST_MALLOC=(env LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always)

build_dir() { printf '%s/%s\n' "$BUILD_ROOT" "$1"; }

# program <preset> <name>: the path of a program that was built.
program() { find "$(build_dir "$1")" -type f -name "$2" -perm -u+x -print -quit; }

# The words before each compiler command, as a CMake list.
compiler_launcher() {
  local words=("${FAST_MALLOC[@]}") IFS=';'
  # Without the sloppiness ccache does not cache what uses precompiled headers.
  ! command -v ccache >/dev/null || words+=('CCACHE_SLOPPINESS=pch_defines,time_macros' CCACHE_DEPEND=1 ccache)
  printf '%s' "${words[*]}"
}

# configure <preset>: runs CMake only if its input or the installed packages have changed. Ninja watches CMake's own files.
configure() {
  local preset=$1 dir stamp input launcher compiler definitions=()
  dir=$(build_dir "$preset")
  stamp=$dir/dev.configured
  launcher=$(compiler_launcher)
  if [ "$preset" != package ]; then
    definitions=("-DWALRUS_COMPONENTS=client;store;server$(! has_packages test || printf ';tests')")
  fi
  # shellcheck disable=SC2206  # the flags are words
  definitions+=(${WALRUS_CMAKE_FLAGS:-})
  compiler=$(g++ -dumpfullversion)
  input="$compiler $preset $launcher ${definitions[*]} $(cksum <CMakePresets.json) $(! has_packages bench || printf bench)"
  if [ -f "$dir/build.ninja" ] && [ "$(cat "$stamp" 2>/dev/null)" = "$input" ]; then return; fi
  [[ $(cat "$stamp" 2>/dev/null) == "$compiler "* ]] || rm -rf "$dir"  # what another compiler has built
  mkdir -p "$dir"
  say "configuring $preset in $dir"
  if ! WALRUS_COMPILER_LAUNCHER=$launcher cmake --preset "$preset" -B "$dir" "${definitions[@]}" >"$dir/configure.log" 2>&1; then
    tail -n 30 "$dir/configure.log" >&2
    fail "configuring $preset failed" "the whole log: $dir/configure.log" "./dev clean starts afresh"
  fi
  printf '%s' "$input" >"$stamp"
}

# build <preset> [target…]
build() {
  configure "$1"
  build_configured "$@"
}

build_configured() {
  local preset=$1 dir started=$SECONDS
  shift
  dir=$(build_dir "$preset")
  local what=${*:-everything}
  [ $# -le 6 ] || what="$# targets"
  say "building $what in $dir, $JOBS jobs"
  ninja_with_progress -C "$dir" -j "$JOBS" "$@" ||
    fail "the build of $preset failed" "the compiler's messages are above; compile commands: $dir/compile_commands.json"
  say "built $preset: $((SECONDS - started)) s"
}

clean() {
  local folder
  for folder in "$BUILD_ROOT"/{dev,release,package,{package,sysroot,compiler}-arm64,released,released-*,lint,mypy,python,asan,tsan,fuzz,libraft}; do
    [ ! -d "$folder" ] || rm -r "$folder"
  done
  say "removed the builds in $BUILD_ROOT (data in ./data is left alone)"
}
