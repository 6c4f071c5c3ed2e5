name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
  packages: write
jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: buildpack-deps:bookworm-scm # Debian 12 with git; the steps install the rest
      options: --init --privileged # Podman runs in it, and QEMU is registered with the kernel
      volumes: [/var/lib/containers] # Podman's layers cannot lie on the container's own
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
      - run: ./dev package --release --arch all
      - run: ./dev publish "ghcr.io/$GITHUB_REPOSITORY" --github
        env:
          GH_TOKEN: ${{ github.token }}
          WALRUS_REGISTRY_USER: ${{ github.actor }}
          WALRUS_REGISTRY_PASSWORD: ${{ github.token }}
