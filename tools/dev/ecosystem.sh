# shellcheck shell=bash
# ./dev ecosystem [--against kafka] [args…]: Kafka's client libraries against three nodes, or against Apache Kafka itself
# (tests/ecosystem/README.md). Their packages come by name, into the build directory.
# ./dev ecosystem --differ [args…]: the same requests to both, and their answers compared (tests/differential/README.md).

dev_ecosystem() {
  local programs=()
  case " $* " in
    *" --differ "*)
      use_python test
      build dev walrusd
      PYTHONPATH="$ROOT/tools/dev" exec "$ROOT/tests/differential/differ.py" --directory "$BUILD_ROOT/ecosystem" \
        --walrusd "$(program dev walrusd)" "$@"
      ;;
    *" --against kafka "* | *" --help "* | *" -h "*) ;;
    *)
      build dev walrusd walrus-cli
      programs=(--walrusd "$(program dev walrusd)")
      ;;
  esac
  use_python ecosystem
  exec "$ROOT/tools/dev/ecosystem.py" --directory "$BUILD_ROOT/ecosystem" "${programs[@]}" "$@"
}
