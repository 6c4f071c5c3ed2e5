# Debian with the toolchain and the packages of tools/dependencies.txt, and without the sources. Editors use it as a development
# container, and ./dev runs in it on a machine that lacks them. Debian 12, since programs that are built there also run on newer systems.
FROM docker.io/mambaorg/micromamba:2 AS micromamba

FROM docker.io/library/debian:12-slim AS run
WORKDIR /opt/dev
# Debian's GCC, CMake, Node.js and Python are too old.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY tools/dev/install_toolchain tools/dev/
# hadolint ignore=DL3008
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && tools/dev/install_toolchain
COPY dev ./
COPY tools/dependencies.txt tools/
COPY tools/dev/say.sh tools/dev/deps.sh tools/dev/toolchain.sh tools/dev/container.sh tools/dev/build.sh tools/dev/progress.sh tools/dev/python.sh tools/dev/backports_source tools/dev/
RUN ./dev deps product run container
ENV LANG=C.UTF-8
ENTRYPOINT ["tini", "-g", "--"]

FROM run AS all
RUN ./dev deps test bench links lint fuzz package
