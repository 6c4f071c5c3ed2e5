# shellcheck shell=bash
# libraft with its assertions, which Debian compiles out. It is built below the build directory, from the source package of the
# installed version.

# fetch_libraft <folder> <version>: unpacks it in <folder>/source. apt gets lists of its own, so the machine's stay as they are.
fetch_libraft() (
  local folder=$1 version=$2 codename apt
  codename=$(debian_codename)
  mkdir -p "$folder/apt/lists/partial"
  cd "$folder/apt" || return
  if [[ $version == *bpo* && -f $BACKPORTS_FILE ]]; then
    cp "$BACKPORTS_FILE" debian.sources
  else
    debian_source "$([[ $version == *bpo* ]] && echo "$codename-backports" || echo "$codename")" >debian.sources
  fi
  sed -i 's/^Types: deb$/Types: deb-src/' debian.sources
  apt=(apt-get -q -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$PWD" -o "Dir::State::lists=$PWD/lists" -o "Dir::Cache=$PWD")
  "${apt[@]}" update && "${apt[@]}" source --download-only "raft=$version" && dpkg-source --extract raft_*.dsc ../source
)

# build_libraft <folder> <version>: only the core, without the I/O on libuv. The header is the installed one, so the ABI is the same.
build_libraft() {
  local folder=$1 version=$2 sources
  ensure_deps package
  say "building libraft $version with assertions in $folder"
  rm -rf "$folder"
  mkdir -p "$folder"
  fetch_libraft "$folder" "$version" >"$folder/fetch.log" 2>&1 ||
    fail "Debian's source package raft $version could not be fetched" "$(tail -n 10 "$folder/fetch.log")"
  cp "$(pkg-config --variable=includedir raft)/raft.h" "$folder/source/include"
  mapfile -t sources < <(find "$folder/source/src" -name '*.c' ! -name 'uv*' ! -name fixture.c ! -name syscall.c)
  gcc -std=gnu11 -O2 -g1 -w -shared -fPIC -fvisibility=hidden -Wl,-soname,libraft.so.0,--no-undefined -D_GNU_SOURCE -DV0_ENABLED \
    "${sources[@]}" -o "$folder/libraft.so.0"
}

# The programs that this shell starts from now on load that library.
use_libraft_with_assertions() {
  local version folder
  version=$(dpkg-query -W -f '${source:Version}' libraft-dev)
  folder=$(realpath -m "$BUILD_ROOT/libraft/$version")
  [ -f "$folder/libraft.so.0" ] || build_libraft "$folder" "$version"
  say "libraft runs with its assertions: $folder/libraft.so.0"
  export LD_LIBRARY_PATH=$folder${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
}
