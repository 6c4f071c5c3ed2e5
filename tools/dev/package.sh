# shellcheck shell=bash
# ./dev package [--try]

dev_package() {
  [ $# -eq 0 ] || [ "$*" = --try ] || fail "./dev package takes --try, or nothing"
  build package
  "$ROOT/packaging/make_packages" "$(build_dir package)" "$BUILD_ROOT/dist"
  [ $# -gt 0 ] || return 0
  [ "$(id -u)" -eq 0 ] || fail "./dev package --try needs root, for debootstrap and namespaces"
  ensure_deps test package-test
  local tests=$ROOT/tests/package suite
  step "the formats of containers" "$tests/formats_test" "$BUILD_ROOT"
  for suite in bookworm trixie; do step "the packages on $suite" "$tests/debian_test" "$BUILD_ROOT" "$suite"; done
  step "three containers" "$tests/container_test" "$BUILD_ROOT"
  step "the image from source, and its Compose file" "$tests/source_image_test" "$BUILD_ROOT"
  step "the libraries from git" "$tests/from_git_test" "$BUILD_ROOT"
}
