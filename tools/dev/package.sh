# shellcheck shell=bash
# ./dev package [--arch arm64] [--try]

try_packages() {
  [ "$(id -u)" -eq 0 ] || fail "./dev package --try needs root, for debootstrap and namespaces"
  ensure_deps test package-test
  local tests=$ROOT/tests/package suite
  step "the formats of containers" "$tests/formats_test" "$BUILD_ROOT"
  for suite in bookworm trixie; do step "the packages on $suite" "$tests/debian_test" "$BUILD_ROOT" "$suite"; done
  step "three containers" "$tests/container_test" "$BUILD_ROOT"
  step "the image under Testcontainers, in Kafka's Compose files and in the Helm chart" "$tests/image_test" "$BUILD_ROOT"
  step "the image from source, and its Compose file" "$tests/source_image_test" "$BUILD_ROOT"
  step "the libraries from git" "$tests/from_git_test" "$BUILD_ROOT"
}

# package_arm64 [try]: on another processor.
package_arm64() {
  ensure_deps arm64 ${1:+test}
  # shellcheck source=tools/dev/sysroot.sh
  source "$ROOT/tools/dev/sysroot.sh"
  WALRUS_SYSROOT=$(realpath -m "$(build_dir sysroot-arm64)")
  export WALRUS_SYSROOT
  make_sysroot arm64 "$WALRUS_SYSROOT"
  build package-arm64 walrusd walrus-cli-completions walrus_client_package walrus_store_package
  "$ROOT/packaging/make_packages" "$(build_dir package-arm64)" "$BUILD_ROOT/dist-arm64" "$WALRUS_SYSROOT"
  [ -n "$1" ] || return 0
  build_configured package-arm64 golden_test conformance_test released_store_program
  step "golden files and conformance, under emulation" "$ROOT/tests/package/arm64_test" "$BUILD_ROOT"
}

dev_package() {
  local own architecture try=
  own=$(dpkg --print-architecture) && architecture=$own
  while [ $# -gt 0 ]; do
    case $1 in
      --try) try=1 ;;
      --arch=*) architecture=${1#*=} ;;
      --arch) architecture=${2:-} && shift $(($# > 1)) ;;
      *) fail "./dev package takes --arch arm64 and --try, not $1" ;;
    esac
    shift
  done
  case ${architecture/aarch64/arm64} in
    "$own")
      build package
      "$ROOT/packaging/make_packages" "$(build_dir package)" "$BUILD_ROOT/dist"
      [ -z "$try" ] || try_packages
      ;;
    arm64) package_arm64 "$try" ;;
    *) fail "--arch takes arm64, or this machine's $own" ;;
  esac
}
