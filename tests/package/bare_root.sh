# shellcheck shell=bash
# Bare roots of Debian for the tests beside this file. Their first argument is the build directory. As root.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
source=$(realpath "$here/../..")
build=$(realpath "$1")
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
# A bare root trusts the authorities that this machine has added, such as that of a proxy, once it has ca-certificates.
trust=({SSL_CERT_FILE,NODE_EXTRA_CA_CERTS}"=/etc/ssl/certs/ca-certificates.crt")

# bare_root <suite> [architecture]: sets $root to a fresh one, which goes when the script ends. The mirror is that of this machine.
bare_root() {
  local kept=$build/roots/$1${2:+-$2} mirror
  if [ ! -d "$kept" ]; then
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    mkdir -p "$build/roots"
    rm -rf --one-file-system "$kept.new"
    unshare --mount debootstrap --variant=minbase ${2:+"--arch=$2"} "$1" "$kept.new" "$mirror" >"$kept.log"
    cp /etc/hosts "$kept.new/etc/hosts"
    cp -rL /usr/local/share/ca-certificates "$kept.new/usr/local/share"
    mv "$kept.new" "$kept"
  fi
  root=$(mktemp -d "$build/roots/try.XXXXXX")
  trap 'rm -rf --one-file-system "$root"' EXIT
  cp -a "$kept/." "$root"
}

# own_podman <folder>: Podman keeps its images there, and does not ask Docker's registry.
own_podman() {
  mkdir -p "$1"
  export CONTAINERS_STORAGE_CONF=$1/storage.conf CONTAINERS_REGISTRIES_CONF=$1/registries.conf CONTAINERS_CONF=$1/containers.conf
  printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s"\n' "$1/images" "$1/run" >"$CONTAINERS_STORAGE_CONF"
  printf '[[registry]]\nlocation = "docker.io"\nblocked = true\n' >"$CONTAINERS_REGISTRIES_CONF"
  # Podman's default limits are above what a machine that is itself a container may set.
  printf '[containers]\ndefault_ulimits = ["nofile=16384:16384", "nproc=4096:4096"]\n' >"$CONTAINERS_CONF"
}

inside() { unshare --mount --pid --fork --mount-proc="$root/proc" chroot "$root" "$@"; }

# micromamba_root <folder>: stands in for micromamba's image.
micromamba_root() {
  command -v micromamba >/dev/null || { echo "SKIPPED: this needs micromamba" >&2 && exit 77; }
  install -D -t "$1/bin" "$(command -v micromamba)"
}

# follow_dockerfile <file> <context>: executes it line by line, each stage in a bare root. $root is the last stage.
follow_dockerfile() {
  local instruction arguments words stage directory target
  stages=$(mktemp -d "$build/stages.XXXXXX")
  while read -r -u 3 instruction arguments; do
    read -r -a words <<<"$arguments"
    case $instruction in
      FROM)
        if [ "${words[2]:-}" = micromamba ]; then
          micromamba_root "$stages/micromamba"
          continue
        fi
        [ "${words[0]}" = debian:13-slim ]
        [ -z "${root:-}" ] || mv "$root" "$stages/$stage"
        bare_root trixie
        trap 'rm -rf --one-file-system "$root" "$stages"' EXIT
        stage=${words[2]:-} directory=/
        ;;
      WORKDIR) directory=$arguments && mkdir -p "$root$directory" ;;
      COPY)
        if [[ ${words[0]} = --from=* ]]; then
          cp -a "$stages/${words[0]#--from=}${words[1]}" "$root${words[2]}"
        else
          target=$root$directory/${words[-1]}
          mkdir -p "${target%/*}"
          # shellcheck disable=SC2068  # the sources are patterns
          (cd "$2" && cp -a ${words[@]:0:${#words[@]}-1} "$target")
        fi
        ;;
      RUN) inside env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin "${trust[@]}" sh -ec "cd $directory && $arguments" ;;
    esac
  done 3<"$1"
}

# quietly <command…>: its output is shown when it fails.
quietly() {
  local said
  said=$("$@" 2>&1) || { tail -n 40 <<<"$said" >&2; return 1; }
}

apt_install() {
  quietly inside apt-get update
  quietly inside apt-get install -y --no-install-recommends "$@"
}

# Gives $root GCC 16 and CMake 4.4, as the development container has them.
install_toolchain() {
  micromamba_root "$root/usr/local"
  cp "$source/tools/dev/install_toolchain" "$root"
  apt_install ca-certificates libc6-dev make
  quietly inside /install_toolchain
}

copy_examples() { cp -r "$source/examples" "$root/examples"; }
