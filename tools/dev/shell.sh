# shellcheck shell=bash
# ./dev shell [argument of bash…]: a shell that finds kcat and the programs of ./dev run, also where those run in a container.

dev_shell() {
  PATH=$(realpath -m "$(build_dir dev)/cli"):$(realpath -m "$(build_dir dev)/src/server"):$PATH exec bash "$@"
}
