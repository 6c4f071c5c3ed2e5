# shellcheck shell=bash
# ./dev ecosystem [--against kafka] [args…]: Kafka's client libraries against three nodes, or against Apache Kafka itself
# (tests/ecosystem/README.md). Their packages come by name, into the build directory.

dev_ecosystem() {
  local programs=()
  case " $* " in
    *" --against kafka "* | *" --help "* | *" -h "*) ;;
    *)
      build release walrusd walrus-cli
      programs=(--walrusd "$(find "$(build_dir release)" -type f -name walrusd -perm -u+x | head -n 1)")
      ;;
  esac
  exec "$ROOT/tools/dev/ecosystem.py" --directory "$BUILD_ROOT/ecosystem" "${programs[@]}" "$@"
}
