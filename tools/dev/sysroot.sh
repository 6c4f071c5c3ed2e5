# shellcheck shell=bash
# What a build for ARM needs: the libraries of tools/dependencies.txt, and a cross compiler. Both come from this machine's mirror of
# Debian, and are unpacked into the build directory: installing them would replace some of the machine's own.

CROSS_COMPILER_SUITE=forky  # the first Debian with GCC 16

# The libraries, among the alternatives, that this machine has installed, as arguments of apt-get.
installed_libraries() {
  # shellcheck disable=SC2046  # one word per package
  { dpkg-query -W -f '${db:Status-Abbrev} ${Package} ${Version}\n' \
    $(wanted_packages product | grep -oE '^\S+-dev ' | tr '|' ' ') 2>/dev/null || true; } |
    awk -v backports="/$(debian_codename)-backports" '$1 == "ii" { print $2 ($3 ~ /~bpo/ ? backports : "") }'
}

# download_packages <architecture> <directory> <argument of apt-get…>: with all that they depend on, into <directory>/apt/archives.
download_packages() {
  local apt=(apt-get -qq -o "APT::Architecture=$1" -o "APT::Architectures=$1" -o "Dir::State=$2/apt"
    -o "Dir::State::status=$2/apt/status" -o "Dir::Cache=$2/apt")
  [ ! -d "$2/apt/sources" ] || apt+=(-o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$2/apt/sources")
  mkdir -p "$2"/apt/{lists,archives}/partial
  touch "$2/apt/status"
  "${apt[@]}" update
  "${apt[@]}" install --download-only --no-install-recommends "${@:3}"
}

# make_sysroot <directory>. Each package also stays apart in <directory>/packages, for dpkg-shlibdeps.
make_sysroot() {
  local sysroot=$1 name wanted file link
  mapfile -t wanted < <(installed_libraries && printf '%s\n' libgtest-dev libgmock-dev)
  [ "$(cat "$sysroot/complete" 2>/dev/null)" != "${wanted[*]}" ] || return 0
  say "unpacking the libraries for ARM in $sysroot"
  rm -rf "$sysroot"
  mkdir -p "$sysroot"/{packages,usr/lib}
  ln -s usr/lib "$sysroot/lib"
  download_packages arm64 "$sysroot" "${wanted[@]}"
  for file in "$sysroot"/apt/archives/*.deb; do
    name=${file##*/}
    dpkg-deb --raw-extract "$file" "$sysroot/packages/${name%%_*}"
    tar -C "$sysroot/packages/${name%%_*}" --exclude=./DEBIAN -c . | tar -C "$sysroot" --keep-directory-symlink -x
  done
  find "$sysroot/usr" -lname '/*' | while read -r link; do ln -sfn "$sysroot$(readlink "$link")" "$link"; done
  rm -r "$sysroot/apt"
  printf '%s' "${wanted[*]}" >"$sysroot/complete"
}

# make_cross_compiler <directory>: GCC 16 and its binutils, which load the C library of their own Debian from that directory.
make_cross_compiler() {
  local folder=$1 file libraries
  [ ! -f "$folder/complete" ] || return 0
  say "unpacking GCC 16 for ARM in $folder"
  rm -rf "$folder"
  mkdir -p "$folder/apt/sources"
  debian_source $CROSS_COMPILER_SUITE >"$folder/apt/sources/debian.sources"
  download_packages "$(dpkg --print-architecture)" "$folder" g++-16-aarch64-linux-gnu
  rm "$folder"/apt/archives/{libc6*,linux-libc-dev}-arm64-cross_*.deb  # the sysroot has the C library that Walrus is built for
  for file in "$folder"/apt/archives/*.deb; do dpkg-deb --extract "$file" "$folder"; done
  libraries=$folder/usr/lib/$(dpkg-architecture --query DEB_HOST_MULTIARCH)
  find "$folder"/usr/{bin,libexec} -type f -perm -u+x | while read -r file; do
    patchelf --print-interpreter "$file" >/dev/null 2>&1 || continue
    patchelf --set-interpreter "$(echo "$libraries"/ld-linux*)" "$file"
    patchelf --force-rpath --set-rpath "$libraries" "$file"
  done
  # The one function that its libstdc++ takes from a later C library. The older one differs only for binary numbers, such as 0b1.
  "$folder/usr/bin/aarch64-linux-gnu-objcopy" --redefine-sym __isoc23_strtoul=strtoul "$folder/usr/lib/gcc-cross/aarch64-linux-gnu/16/libstdc++.a"
  ln -s "$folder/usr/bin/aarch64-linux-gnu-g++-16" "$folder/usr/bin/aarch64-linux-gnu-g++"
  rm -r "$folder/apt"
  touch "$folder/complete"
}
