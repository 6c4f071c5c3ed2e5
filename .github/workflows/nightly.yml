name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  new-seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: buildpack-deps:bookworm-scm # Debian 12 with git; the steps install the rest
      options: --init --privileged # tests mount file systems, and make network namespaces
    env:
      # The runner owns the checkout, and the container runs as root.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/dev/install_toolchain
      # Each run has seeds of its own, above those of the gate. A failing seed is printed.
      - run: ./dev sim --raft-assertions --all-cores 1000 --seed "$((GITHUB_RUN_NUMBER * 1000 + 1000000))" --time 20
