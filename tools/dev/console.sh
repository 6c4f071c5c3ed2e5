# shellcheck shell=bash
# The checks of the console. Their tools go to console/node_modules, where editors look for them.

lint_console() (
  cd "$ROOT/console" || return 1
  if ! cat package.json package-lock.json | cmp -s - node_modules/.installed; then
    npm ci --include=dev --prefer-offline --loglevel=error && cat package.json package-lock.json >node_modules/.installed || return 1
  fi
  npm run --silent check
)
