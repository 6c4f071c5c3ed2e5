# shellcheck shell=bash
# The libraries of tools/dependencies.txt for another architecture, from this machine's apt sources. They are unpacked
# into the build directory: installing them would replace some of the machine's own.

# The libraries, among the alternatives, that this machine has installed, as arguments of apt-get.
installed_libraries() {
  local codename
  codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
  # shellcheck disable=SC2046  # one word per package
  { dpkg-query -W -f '${db:Status-Abbrev} ${Package} ${Version}\n' 'libstdc++-*-dev' \
    $(wanted_packages product | grep -oE '^\S+-dev ' | tr '|' ' ') 2>/dev/null || true; } |
    awk -v backports="/$codename-backports" '$1 == "ii" { print $2 ($3 ~ /~bpo/ ? backports : "") }'
}

# make_sysroot <architecture> <directory>. Each package also stays apart in <directory>/packages, for dpkg-shlibdeps.
make_sysroot() {
  local sysroot=$2 name wanted file link
  mapfile -t wanted < <(installed_libraries && printf '%s\n' libgtest-dev libgmock-dev)
  [ "$(cat "$sysroot/complete" 2>/dev/null)" != "${wanted[*]}" ] || return 0
  say "unpacking the libraries for $1 in $sysroot"
  rm -rf "$sysroot"
  mkdir -p "$sysroot"/{apt/lists/partial,apt/archives/partial,packages,usr/lib}
  ln -s usr/lib "$sysroot/lib"
  local apt=(apt-get -qq -o "APT::Architecture=$1" -o "APT::Architectures=$1" -o "Dir::State=$sysroot/apt"
    -o "Dir::State::status=$sysroot/apt/status" -o "Dir::Cache=$sysroot/apt")
  touch "$sysroot/apt/status"
  "${apt[@]}" update
  "${apt[@]}" install --download-only --no-install-recommends "${wanted[@]}"
  for file in "$sysroot"/apt/archives/*.deb; do
    name=${file##*/}
    dpkg-deb --raw-extract "$file" "$sysroot/packages/${name%%_*}"
    tar -C "$sysroot/packages/${name%%_*}" --exclude=./DEBIAN -c . | tar -C "$sysroot" --keep-directory-symlink -x
  done
  find "$sysroot/usr" -lname '/*' | while read -r link; do ln -sfn "$sysroot$(readlink "$link")" "$link"; done
  rm -r "$sysroot/apt"
  printf '%s' "${wanted[*]}" >"$sysroot/complete"
}
