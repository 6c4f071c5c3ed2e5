# shellcheck shell=bash
# The checks of Python.

python_files() { { git ls-files '*.py' && git grep -l '^#!.*python3$'; } | sort -u; }

lint_python() {
  local failed=0
  python_files | xargs flake8 --max-line-length=140 || failed=1
  python_files | grep -v '^tests/' | xargs mypy --cache-dir "$BUILD_ROOT/mypy" || failed=1
  return $failed
}
