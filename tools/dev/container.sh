# shellcheck shell=bash
# Runs ./dev in the container of .devcontainer/Dockerfile, on a machine that lacks the toolchain, or where it cannot install Debian's packages.

# Sets `engine` to podman or docker, whichever works, and `is_rootless`.
find_container_engine() {
  local about problems=()
  for engine in podman docker; do
    command -v $engine >/dev/null || continue
    if about=$($engine info 2>&1); then
      [[ ! $about =~ rootless(:\ true)?($|$'\n') ]] || is_rootless=1
      return
    fi
    problems+=("$engine does not work: $(grep -m 1 -iE 'error|cannot|denied' <<<"$about" || true)")
  done
  fail "$1, so it needs Podman or Docker" "${problems[@]:-install one of them, or what is missing}"
}

# container_image <stage>: prints the name of the image, which is built first if its packages have changed.
container_image() {
  local image
  image=localhost/walrus-dev:$1-$(cat "$ROOT/.devcontainer/Dockerfile" "$ROOT"/tools/{dependencies.txt,dev/install_toolchain} | cksum | cut -d' ' -f1)
  if ! $engine image inspect "$image" >/dev/null 2>&1; then
    say "building the image $image, which takes a few minutes"
    $engine build --network host --file "$ROOT/.devcontainer/Dockerfile" --target "$1" --tag "$image" "$ROOT" >&2 ||
      fail "$engine could not build the image" "its messages are above"
  fi
  printf '%s' "$image"
}

# run_in_container <why> <command of ./dev> [argument…]: does not return. Paths, ports and the owner of files are as without it.
run_in_container() {
  local why=$1 engine is_rootless='' stage=all image name folder builds=${WALRUS_BUILD_DIR:-$ROOT/build}
  shift
  [ "$(uname -s)" = Linux ] || fail "./dev needs Linux; this is $(uname -s)" \
    "with Docker, 'docker compose up' builds Walrus and starts three nodes, for Kafka clients on 127.0.0.1:9092"
  find_container_engine "$why"
  [[ $1 != run && $1 != shell ]] || stage=run
  image=$(container_image $stage)
  mkdir -p "$builds/home"
  # The engines' default filters forbid io_uring, and SELinux would forbid the mounts.
  local flags=(--rm --interactive --network host --security-opt seccomp=unconfined --security-opt label=disable
    --workdir "$ROOT" --volume "$ROOT:$ROOT" --env "HOME=$(realpath "$builds/home")")
  for folder in "$builds" ${WALRUS_RUN_DATA:+"$WALRUS_RUN_DATA"}; do
    mkdir -p "$folder"
    folder=$(realpath --no-symlinks "$folder")
    [[ $(realpath "$folder") == "$ROOT"/* ]] || flags+=(--volume "$folder:$folder")
  done
  for name in "${!WALRUS_@}" NO_COLOR TERM; do
    [[ $name == WALRUS_OS_RELEASE || -z ${!name:-} ]] || flags+=(--env "$name")
  done
  [[ ! -t 0 || ! -t 1 ]] || flags+=(--tty)
  [ -n "$is_rootless" ] || flags+=(--user "$(id -u):$(id -g)") # a rootless engine's root is this user already
  say "running in a container of $engine, since $why"
  exec $engine run "${flags[@]}" "$image" ./dev "$@"
}
