# shellcheck shell=bash
# The Python environment of the tests and the checks (pyproject.toml, requirements.lock), and the checks of Python.

# find_python: prints the path of the Python that .python-version names, or else of a later one.
find_python() {
  local wanted name
  wanted=$(<"$ROOT/.python-version")
  for name in "python$wanted" python3 python3.15; do
    # Outside the clone, where pyenv's shims do not insist on .python-version.
    (cd / && "$name" -c "import ensurepip, os, sys
assert sys.version_info >= (${wanted/./, })
print(os.path.realpath(sys.executable))" 2>/dev/null) && return
  done
  fail "this needs Python $wanted or later, with its module venv; the PATH has none" \
    "install it as python3 or python$wanted, for example from https://www.python.org/downloads/"
}

# Each stamp has the text of the file that it was made from, so that bash compares them without starting a program.
python_is_locked() { [[ -x $1/bin/python3 && -f $1/lock.stamp && $(<"$1/lock.stamp") == "$(python_lock_stamp "$1")" ]]; }
python_lock_stamp() { printf '%s\n' "$1" "$(<"$ROOT/.python-version")" "$(<"$ROOT/requirements.lock")"; }
python_has_group() { [[ -f $1/$2.stamp && $(<"$1/$2.stamp") == "$(<"$ROOT/pyproject.toml")" ]]; }

# python_is_ready <folder> <group…>
python_is_ready() {
  local group
  python_is_locked "$1" || return
  for group in "${@:2}"; do python_has_group "$1" "$group" || return; done
}

# unlocked_packages <folder>: those of its packages that the lock does not have.
unlocked_packages() {
  "$1/bin/python3" -m pip freeze | awk -F'==| ' '
    { name = tolower($1); gsub(/[_.]/, "-", name) }
    NR == FNR { locked[name "==" $2] = 1; next }
    !locked[name "==" $2]' "$ROOT/requirements.lock" -
}

# install_python <folder> <group…>: a stamp is written last, so that the next run repeats an interrupted installation.
install_python() {
  local folder=$1 python group unlocked
  if ! python_is_locked "$folder"; then
    python=$(find_python) || exit
    "$python" -m venv --clear "$folder" || fail "$python cannot make an environment in $folder"
    python_lock_stamp "$folder" >"$folder/lock.stamp"
  fi
  for group in "${@:2}"; do
    ! python_has_group "$folder" "$group" || continue
    say "installing Python's packages of the group $group in $folder"
    "$folder/bin/python3" -m pip install --quiet --disable-pip-version-check --only-binary :all: \
      --constraint "$ROOT/requirements.lock" --group "$ROOT/pyproject.toml:$group" >&2 ||
      fail "pip cannot install the group $group of pyproject.toml" "see its output above"
    unlocked=$(unlocked_packages "$folder") || exit
    if [ -n "$unlocked" ]; then
      rm "$folder/lock.stamp"
      fail "requirements.lock lacks ${unlocked//$'\n'/, }" "run tools/dev/lock_python"
    fi
    cp "$ROOT/pyproject.toml" "$folder/$group.stamp"
  done
}

# use_python <group…>: puts an environment with these groups of pyproject.toml first on the PATH. Groups add up, until the lock changes.
use_python() {
  local folder=$BUILD_ROOT/python
  [[ $folder == /* ]] || folder=$PWD/$folder
  if ! python_is_ready "$folder" "$@"; then
    mkdir -p "$BUILD_ROOT"
    (flock 9 && install_python "$folder" "$@") 9>"$folder.lock" || exit
  fi
  [[ $PATH == "$folder/bin:"* ]] || export PATH=$folder/bin:$PATH
}

python_files() { { git ls-files '*.py' && git grep -l '^#!.*python3\( -B\)\?$'; } | sort -u; }

lint_python() {
  local failed=0
  python_files | xargs ruff check --quiet --no-cache || failed=1
  python_files | grep -v '^tests/' | xargs mypy --cache-dir "$BUILD_ROOT/mypy" || failed=1
  return $failed
}
