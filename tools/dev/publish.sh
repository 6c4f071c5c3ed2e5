# shellcheck shell=bash
# ./dev publish IMAGE [--github] [--dry-run]: publishes what ./dev package --arch all has made.

# gather_release <folder>: fills it with the files of both processors, and one list of checksums.
gather_release() {
  local dist file
  for dist in "$BUILD_ROOT"/dist{,-arm64}; do
    (cd "$dist" && sha256sum --quiet --check SHA256SUMS) >&2 || fail "$dist is missing or incomplete" "./dev package --arch all makes it"
  done
  rm -rf "$1"
  mkdir -p "$1"
  for dist in "$BUILD_ROOT"/dist{,-arm64}; do (cd "$dist" && cut -c 67- SHA256SUMS | xargs cp -t "$1"); done
  # GitHub renames a file with a tilde, and its checksum would then name no file.
  for file in "$1"/*~*; do
    [ ! -f "$file" ] || mv "$file" "$1/$(basename "$file" | tr '~' .)"
  done
  (cd "$1" && sha256sum -- * >SHA256SUMS)
}

# Lets the kernel run programs for ARM with QEMU, also in containers, as the steps of the Dockerfile need.
emulate_arm64() {
  local formats=/proc/sys/fs/binfmt_misc
  [ ! -e $formats/qemu-aarch64 ] || return 0
  say "registering QEMU for programs for ARM, until the machine restarts"
  [ -e $formats/register ] || as_root mount -t binfmt_misc binfmt_misc $formats
  as_root sh -c "cat /usr/lib/binfmt.d/qemu-aarch64.conf >$formats/register"
}

# build_images <name:tag>: one image for each processor, under that name.
build_images() {
  local architecture context
  emulate_arm64
  ! podman manifest exists "$1" || podman manifest rm "$1" >/dev/null
  podman manifest create "$1" >/dev/null
  for architecture in amd64 arm64; do
    context=$BUILD_ROOT/dist
    [ $architecture = amd64 ] || context+=-arm64
    podman build --network host --format docker --platform linux/$architecture --manifest "$1" \
      --file "$ROOT/packaging/container/Dockerfile" "$context" >&2 || fail "the image for $architecture could not be built"
  done
}

dev_publish() {
  local image='' github='' dry_run='' version release
  while [ $# -gt 0 ]; do
    case $1 in
      --github) github=1 ;;
      --dry-run) dry_run=1 ;;
      -*) fail "./dev publish takes --github and --dry-run, not $1" ;;
      *)
        [ -z "$image" ] || fail "./dev publish takes one name of an image"
        image=${1,,}
        ;;
    esac
    shift
  done
  [[ $image == */* && ${image##*/} != *:* ]] || fail "./dev publish needs the image's name with its registry, and without a tag" "such as registry.example/walrus"
  [ "$(dpkg --print-architecture)" = amd64 ] || fail "./dev publish runs on x86-64"
  release=$(realpath -m "$BUILD_ROOT/release-files")
  gather_release "$release"
  version=$(printf '%s\n' "$release"/*.tar.gz | sed 's/.*walrus-\(.*\)-linux-.*/\1/' | sort -u)
  [ "$(wc -l <<<"$version")" -eq 1 ] || fail "the two processors have different versions: $(xargs <<<"$version")" "run ./dev package --arch all again"
  [[ -z $github || ${GITHUB_REF_NAME:-v$version} == "v$version" ]] || fail "the tag is $GITHUB_REF_NAME, but the files have the version $version"
  build_images "$image:$version"
  if [ -n "$dry_run" ]; then
    say "nothing is published. Podman has $image:$version, and the files are in $release"
    return
  fi
  if [ -n "${WALRUS_REGISTRY_USER:-}" ]; then
    podman login --username "$WALRUS_REGISTRY_USER" --password-stdin "${image%%/*}" <<<"${WALRUS_REGISTRY_PASSWORD:-}" >&2
  fi
  podman manifest push --all "$image:$version" "docker://$image:$version" >&2
  say "$image:$version is published"
  [ -n "$github" ] || return 0
  awk -v version="$version" '/^## / { wanted = $2 == version; next } wanted' "$ROOT/CHANGELOG.md" |
    gh release create "v$version" --draft --title "Walrus $version" --notes-file - "$release"/*
}
