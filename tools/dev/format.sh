# shellcheck shell=bash
# ./dev format [--check]: all C++ of the repository, by .clang-format.

cxx_files() { git ls-files --cached --others --exclude-standard -- '*.h' '*.cc'; }

dev_format() {
  local mode=(-i)
  if [ "${1:-}" = --check ]; then mode=(--dry-run -Werror); fi
  cxx_files | xargs -r -P "$JOBS" -n 20 clang-format-22 "${mode[@]}" ||
    fail "some files are not formatted as .clang-format says" "./dev format formats them"
  say "format: $(cxx_files | wc -l) files are formatted"
}
