# shellcheck shell=bash
# The checks of the console.

# Debian's eslint cannot parse TypeScript, ?. or ??, so it reads what esbuild makes of each file.
lint_console() (
  local stripped=$BUILD_ROOT/console-lint
  cd "$ROOT/console" && rm -rf "$stripped" && ./api/generate_types.py && tsc --project . || return 1
  find . \( -name '*.ts' -o -name '*.tsx' \) ! -name '*.d.ts' -print0 |
    xargs -0 esbuild --jsx=automatic --target=es2020 --supported:optional-chain=false --supported:nullish-coalescing=false \
      --log-level=error --tsconfig=tsconfig.base.json --outdir="$stripped" || return 1
  cd "$stripped" && NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config "$ROOT/console/eslintrc.json" \
    --resolve-plugins-relative-to /usr/share/nodejs --format unix --max-warnings 0 .
)
