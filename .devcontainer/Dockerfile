# Debian with the packages of tools/dependencies.txt, and without the sources. Editors use it as a development container, and
# ./dev runs in it where it cannot install packages. Debian 12, since programs that are built there also run on newer systems.
FROM docker.io/library/debian:12-slim AS run
WORKDIR /opt/dev
COPY dev ./
COPY tools/dependencies.txt tools/
COPY tools/dev/say.sh tools/dev/deps.sh tools/dev/build.sh tools/dev/progress.sh tools/dev/backports_source tools/dev/
RUN ./dev deps product run container
ENV LANG=C.UTF-8
ENTRYPOINT ["tini", "-g", "--"]

FROM run AS all
RUN ./dev deps test bench links lint sanitizers package
