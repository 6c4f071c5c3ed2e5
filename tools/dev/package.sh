# shellcheck shell=bash
# ./dev package [--arch arm64|all] [--release] [--try]

# Fails unless the tree is exactly a commit that is ready to be the release of the version in CMakeLists.txt.
check_release() {
  local version changes newest files
  version=$(sed -n 's/^project(walrus VERSION \([0-9.]*\) .*/\1/p' "$ROOT/CMakeLists.txt")
  changes=$(git -C "$ROOT" status --porcelain --untracked-files=normal) || fail "a release is built from a clone of git"
  [ -z "$changes" ] || fail "a release is built from a clean tree: commit or remove these changes" "$changes"
  if awk '/^## / { unreleased = /Unreleased/; next } unreleased && NF { found = 1 } END { exit !found }' "$ROOT/CHANGELOG.md"; then
    fail "CHANGELOG.md has unreleased changes" "move them under the heading '## $version', and commit"
  fi
  newest=$(awk '/^## / && !/Unreleased/ { print $2; exit }' "$ROOT/CHANGELOG.md")
  [ "$newest" = "$version" ] ||
    fail "the newest version in CHANGELOG.md is ${newest:-missing}, not $version" "add the heading '## $version' with its changes, and commit"
  if files=$(git -C "$ROOT" grep -I -l -F -e "$version-dev" -e "$version~dev"); then
    fail "these files still name the development version: write $version there, and commit" "$files"
  fi
}

try_packages() {
  [ "$(id -u)" -eq 0 ] || fail "./dev package --try needs root, for debootstrap and namespaces"
  ensure_deps test package-test
  use_python test
  local tests=$ROOT/tests/package suite
  step "the published files" "$tests/published_test" "$BUILD_ROOT/dist"
  step "unknown libraries" "$tests/unknown_library_test" "$(build_dir package)"
  step "the formats of containers" "$tests/formats_test"
  for suite in bookworm trixie; do step "the packages on $suite" "$tests/debian_test" "$BUILD_ROOT" "$suite"; done
  step "three containers" "$tests/container_test" "$BUILD_ROOT"
  step "the image under Testcontainers, in Kafka's Compose files and in the Helm chart" "$tests/image_test" "$BUILD_ROOT"
  step "the image from source, and its Compose file" "$tests/source_image_test" "$BUILD_ROOT"
  step "the README in the development container" "$tests/dev_container_test" "$BUILD_ROOT"
  step "the libraries from git" "$tests/from_git_test" "$BUILD_ROOT"
}

# package_native [try]
package_native() {
  build package
  "$ROOT/packaging/make_packages" "$(build_dir package)" "$BUILD_ROOT/dist"
  [ -z "$1" ] || try_packages
}

# package_arm64 [try]: on another processor.
package_arm64() {
  ensure_deps arm64 ${1:+test}
  [ -z "$1" ] || use_python test
  # shellcheck source=tools/dev/sysroot.sh
  source "$ROOT/tools/dev/sysroot.sh"
  ARM64_SYSROOT=$(realpath -m "$(build_dir sysroot-arm64)")
  export ARM64_SYSROOT
  make_sysroot "$ARM64_SYSROOT"
  make_cross_compiler "${ARM64_SYSROOT%/*}/compiler-arm64"
  local -x PATH=${ARM64_SYSROOT%/*}/compiler-arm64/usr/bin:$PATH
  build package-arm64 walrusd walrus-cli-completions walrus_client_package walrus_store_package
  "$ROOT/packaging/make_packages" "$(build_dir package-arm64)" "$BUILD_ROOT/dist-arm64" "$ARM64_SYSROOT"
  [ -n "$1" ] || return 0
  step "the published files for ARM" "$ROOT/tests/package/published_test" "$BUILD_ROOT/dist-arm64"
  build_configured package-arm64 golden_test conformance_test released_store_program
  step "golden files and conformance, under emulation" "$ROOT/tests/package/arm64_test" "$BUILD_ROOT"
}

try_publishing() {
  ensure_deps publish
  step "the image for both processors, through a registry" "$ROOT/tests/package/publish_test" "$BUILD_ROOT"
}

dev_package() {
  local own architecture try='' release=OFF
  own=$(dpkg --print-architecture) && architecture=$own
  while [ $# -gt 0 ]; do
    case $1 in
      --try) try=1 ;;
      --release) release=ON ;;
      --arch=*) architecture=${1#*=} ;;
      --arch) architecture=${2:-} && shift $(($# > 1)) ;;
      *) fail "./dev package takes --arch, --release and --try, not $1" ;;
    esac
    shift
  done
  [ "$release" = OFF ] || check_release
  # Also when it is off: CMake would remember the value of an earlier run.
  WALRUS_CMAKE_FLAGS="${WALRUS_CMAKE_FLAGS:-} -DWALRUS_RELEASE=$release"
  case ${architecture/aarch64/arm64} in
    "$own") package_native "$try" ;;
    arm64) package_arm64 "$try" ;;
    all)
      package_native "$try"
      [ "$own" = arm64 ] || package_arm64 "$try"
      [[ $own == arm64 || -z $try ]] || try_publishing
      ;;
    *) fail "--arch takes arm64, all, or this machine's $own" ;;
  esac
}
