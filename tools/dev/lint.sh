# shellcheck shell=bash
# ./dev lint [--text | file…]: the checks of text; then clang-tidy and missing includes, of all sources or of the given files.

# shellcheck source=tools/dev/console.sh
source "$ROOT/tools/dev/console.sh"

lint_shell() { git grep -lE '^(#!.*bash|#!/bin/sh|# shellcheck shell=bash)$' | xargs shellcheck --severity=warning; }

lint_text() {
  local failed=0 check
  for check in "lint_layers --self-test" lint_layers "lint_tests --self-test" lint_tests \
    "lint_sizes --self-test" lint_sizes "lint_conditionals --self-test" lint_conditionals "lint_awaits --self-test" lint_awaits \
    lint_links lint_words "adr_index --check"; do
    # shellcheck disable=SC2086  # a command with its argument
    "$ROOT"/tools/$check || failed=1
  done
  lint_shell || failed=1
  lint_python || failed=1
  lint_console || failed=1
  [ $failed -eq 0 ] || fail "lint: see the lines above" "the rules: docs/ARCHITECTURE.md, CONTRIBUTING.md"
}

# The preset lint builds nothing but the generated headers. It tells how each source is compiled alone.
generate_headers() {
  build lint src/protocol/{peer,handshake,liveness,replication,tokens}.pb.h src/metadata/{metadata,shared_messages,since_level}.pb.h \
    src/metadata/{backup,client,mirror,partition}_commands.pb.h src/stats/stats.pb.h walrus_commit
}

# lint_includes sources|tests [base commit]
lint_includes() {
  generate_headers
  "${FAST_MALLOC[@]}" "$ROOT/tools/dev/check_includes.py" "$(build_dir lint)" "$JOBS" "$@" ||
    fail "a source does not compile alone: an #include is missing, or a name hides another" "one file again: ./dev lint FILE"
}

# lint_product <base commit>: of all sources if that is empty.
lint_product() {
  generate_headers
  "${FAST_MALLOC[@]}" "$ROOT/tools/dev/tidy_product.py" "$(build_dir lint)" "$1" ||
    fail "clang-tidy found something" "the checks and their limits: .clang-tidy" "one file again: ./dev lint FILE"
}

# Each file alone and without precompiled headers, which also finds missing includes. They may be tests.
lint_files() {
  generate_headers
  printf '%s\n' "$@" | xargs -P "$JOBS" -n 1 clang-tidy-22 -p "$(build_dir lint)" --config-file="$ROOT/.clang-tidy" --quiet \
    --extra-arg=-w "--extra-arg=--gcc-install-dir=$(dirname "$(g++ -print-libgcc-file-name)")" ||
    fail "clang-tidy found something" "the checks and their limits: .clang-tidy"
  say "clang-tidy: $# sources are clean"
}

dev_lint() {
  lint_text
  case ${1:-} in
    --text) ;;
    '')
      lint_product ''
      lint_includes sources
      ;;
    *) lint_files "$@" ;;
  esac
}
