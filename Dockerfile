# Walrus from source, on any system with Docker: `docker compose up` builds this image and starts three nodes.
# packaging/container/Dockerfile makes the same image from an archive that is built already.
FROM docker.io/mambaorg/micromamba:2 AS micromamba

FROM debian:13-slim AS build
WORKDIR /src
# Debian's GCC, CMake, Node.js and Python are too old.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY tools/dev/install_toolchain tools/dev/
# hadolint ignore=DL3008
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && tools/dev/install_toolchain
# The packages before the sources: their layer stays when a source changes.
COPY dev ./
COPY tools/dependencies.txt tools/
COPY tools/dev/say.sh tools/dev/deps.sh tools/dev/toolchain.sh tools/dev/container.sh tools/dev/build.sh tools/dev/progress.sh tools/dev/python.sh tools/dev/backports_source tools/dev/
RUN ./dev deps product package
COPY . .
RUN ./dev package
RUN mkdir /opt/walrus && tar -xzf build/dist/walrus-*.tar.gz -C /opt/walrus --strip-components=1 --exclude=share

FROM debian:13-slim
# S3 buckets need the first two, and health checks call nc.
# hadolint ignore=DL3008
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libcurl4t64 netcat-openbsd && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt/walrus /opt/walrus
# Confluent's image has Kafka's tools in /usr/bin.
RUN /opt/walrus/libexec/prepare-image && ln -s /usr/local/bin/kafka-* /usr/bin
ENV PATH=/opt/walrus/bin:$PATH
USER 10001:10001
VOLUME /var/lib/walrus
# Text clients, Kafka clients, the console and /metrics, other nodes.
EXPOSE 9091 9092 9190 6000
ENTRYPOINT ["/opt/walrus/bin/walrus-start"]
