# shellcheck shell=bash
# Installs missing Debian packages. The usual case, nothing missing, is one dpkg-query.

BACKPORTS_FILE=/etc/apt/sources.list.d/walrus-backports.sources
DEBIAN_ARCHIVE=http://archive.debian.org/debian

# wanted_packages <group…>: their lines "name[|name…] version" of tools/dependencies.txt; version is "-" if any will do.
wanted_packages() {
  awk -v groups=" $* " '
    /^\[/ { wanted = index(groups, " " substr($1, 2, length($1) - 2) " ") }
    wanted && /^[a-z]/ { split($1, p, ">="); print p[1], (p[2] ? p[2] : "-") }' "$ROOT/tools/dependencies.txt"
}

# missing_packages <group…>: the lines of wanted_packages() that are not installed (or too old).
missing_packages() {
  local wanted installed names version name found have
  wanted=$(wanted_packages "$@")
  # shellcheck disable=SC2046  # one word per package
  installed=$(dpkg-query -W -f '${db:Status-Abbrev}|${Package}|${Version}\n' \
    $(cut -d' ' -f1 <<<"$wanted" | tr '|' ' ') 2>/dev/null | awk -F'|' '$1 ~ /^ii/ { print $2, $3 }') || true
  while read -r names version; do
    found=
    for name in ${names//|/ }; do
      have=$(awk -v name="$name" '$1 == name { print $2; exit }' <<<"$installed")
      [ -n "$have" ] || continue
      if [ "$version" = - ] || dpkg --compare-versions "$have" ge "$version"; then found=1; fi
    done
    [ -n "$found" ] || printf '%s %s\n' "$names" "$version"
  done <<<"$wanted"
}

as_root() {
  local sudo=()
  [ "$(id -u)" -eq 0 ] || sudo=(sudo)
  "${sudo[@]}" "$@" >&2
}

apt_get() { as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300 "$@"; }

# install_plain <package…>. Debian starts Prometheus and Docker's registry as services, but the tests need only their programs.
# A service of that name which the machine had before is left alone.
install_plain() {
  local service added=()
  for service in prometheus docker-registry; do
    if [[ " $* " == *" $service "* ]] && ! systemctl cat $service.service >/dev/null 2>&1; then added+=("$service"); fi
  done
  apt_get install -y --no-install-recommends "$@"
  for service in ${added[@]+"${added[@]}"}; do
    say "turning off the service that the package $service has brought"
    if ! { as_root update-rc.d "$service" disable && as_root invoke-rc.d "$service" stop; }; then
      say "that failed; to do it by hand: systemctl disable --now $service"
    fi
  done
}

# The newest version of a package that apt knows and that is at least this one; empty if there is none.
apt_version_at_least() {
  local version
  for version in $(apt-cache madison "$1" | awk -F'|' '{ gsub(/ /, "", $2); print $2 }'); do
    if dpkg --compare-versions "$version" ge "$2"; then
      printf '%s\n' "$version"
      return
    fi
  done
}

debian_codename() { (. /etc/os-release && printf '%s' "${VERSION_CODENAME:-}"); }

# debian_source <suite>: the text of an apt source for it, at the mirror that the machine uses already.
debian_source() {
  local codename stanza
  codename=$(debian_codename)
  stanza=$("$ROOT/tools/dev/backports_source" "$codename" \
    /etc/apt/sources.list /etc/apt/sources.list.d/*.sources /etc/apt/sources.list.d/*.list) ||
    fail "no apt source for Debian $codename found on this machine" "add $1 to apt yourself, then run this again"
  printf '%s\n' "${stanza/Suites: $codename-backports/Suites: $1}"
}

write_backports() { printf '%s\n' "$1" | as_root cp /dev/stdin "$BACKPORTS_FILE" && as_root chmod 644 "$BACKPORTS_FILE"; }

# Backports leave the mirrors years before their release of Debian does. They are then in Debian's archive, where their
# signature is never renewed.
update_apt() {
  local before
  apt_get update && return
  before=$(cat "$BACKPORTS_FILE" 2>/dev/null) && [[ $before != *"$DEBIAN_ARCHIVE"* ]] || fail "apt-get update failed" "see its output above"
  say "trying Debian's archive for the backports ($BACKPORTS_FILE)"
  write_backports "$(sed "/^Check-Valid-Until:/d; s|^URIs:.*|URIs: $DEBIAN_ARCHIVE\nCheck-Valid-Until: no|" <<<"$before")"
  apt_get update --error-on=any && return
  write_backports "$before"
  fail "apt-get update failed, also with the backports from Debian's archive" "see its output above"
}

add_backports() {
  local suite stanza
  suite=$(debian_codename)-backports
  say "adding $suite to apt ($BACKPORTS_FILE)"
  stanza=$(debian_source "$suite")
  write_backports "$stanza"
  update_apt
}

# Installs a package in exactly one version, and only the run-time packages of the same source.
install_versioned() {
  local name=$1 wanted=$2 version
  version=$(apt_version_at_least "$name" "$wanted")
  if [ -z "$version" ]; then
    add_backports
    version=$(apt_version_at_least "$name" "$wanted")
  fi
  [ -n "$version" ] || fail "apt has no $name >= $wanted, not even in the backports" \
    "Debian 12 with bookworm-backports and Debian 13 have it"
  local packages=("$name=$version") dependency
  for dependency in $(apt-cache show "$name=$version" | awk -v v="$version" '
      /^Depends:/ { n = split(substr($0, 10), d, ", *"); for (i = 1; i <= n; i++)
        if (d[i] ~ / \(= / && index(d[i], "(= " v ")")) { split(d[i], p, " "); print p[1] } }'); do
    packages+=("$dependency=$version")
  done
  apt_get install -y --no-install-recommends "${packages[@]}"
}

# has_packages <group…>. Where ./dev does not look for packages, it takes them for installed.
has_packages() { [ "${WALRUS_NO_DEPS:-}" = 1 ] || [ -z "$(missing_packages "$@")" ]; }

# Prints why ./dev cannot install packages here, or nothing. It runs in the bash 3.2 of macOS, too.
obstacle_to_installing() {
  local ID='' VERSION_ID='' PRETTY_NAME='' release=${WALRUS_OS_RELEASE:-/etc/os-release}
  # shellcheck source=/dev/null
  [ ! -f "$release" ] || source "$release"
  if [ "$ID" != debian ] || [ "${VERSION_ID:-12}" -lt 12 ]; then
    printf 'this is %s, and not Debian 12 or 13' "${PRETTY_NAME:-$(uname -s)}"
  elif [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null; then
    printf 'that needs root, and there is no sudo'
  fi
}

# ensure_deps <group…>
ensure_deps() {
  [ "${WALRUS_NO_DEPS:-}" != 1 ] || return 0
  local missing listed obstacle
  missing=$(missing_packages "$@")
  [ -n "$missing" ] || return 0
  listed=$(cut -d' ' -f1 <<<"$missing" | tr '\n' ' ')
  obstacle=$(obstacle_to_installing)
  [ -z "$obstacle" ] || fail "./dev cannot install packages here ($obstacle)" "missing: $listed"
  say "installing missing packages: $listed"
  update_apt
  local names version name plain=() versioned=()
  while read -r names version; do
    if [ "$version" != - ]; then
      versioned+=("$names $version")
      continue
    fi
    for name in ${names//|/ }; do
      [ -z "$(apt-cache madison "$name")" ] || break
    done
    plain+=("$name")
  done <<<"$missing"
  [ ${#plain[@]} -eq 0 ] || install_plain "${plain[@]}"
  for name in "${versioned[@]}"; do
    # shellcheck disable=SC2086  # "name version"
    install_versioned $name
  done

  missing=$(missing_packages "$@")
  [ -z "$missing" ] || fail "still missing after the installation: $missing" "see apt's output above"
}

# ./dev deps [group…]
dev_deps() {
  local group
  [ $# -gt 0 ] || set -- product test bench lint package
  for group in "$@"; do
    [ -n "$(wanted_packages "$group")" ] || fail "tools/dependencies.txt has no group $group"
  done
  ensure_deps "$@"
  say "the packages are installed: $*"
}
