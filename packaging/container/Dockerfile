# ./dev package && docker build -t walrus:0.5.0-dev -f packaging/container/Dockerfile build/dist
FROM debian:13-slim AS archive
COPY walrus-*-linux-*.tar.gz /walrus.tar.gz
RUN mkdir /opt/walrus && tar -xzf /walrus.tar.gz -C /opt/walrus --strip-components=1 --exclude=share

FROM debian:13-slim
# S3 buckets need the first two, and health checks call nc.
# hadolint ignore=DL3008
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libcurl4t64 netcat-openbsd && rm -rf /var/lib/apt/lists/*
COPY --from=archive /opt/walrus /opt/walrus
# Confluent's image has Kafka's tools in /usr/bin.
RUN /opt/walrus/libexec/prepare-image && ln -s /usr/local/bin/kafka-* /usr/bin
ENV PATH=/opt/walrus/bin:$PATH
USER 10001:10001
VOLUME /var/lib/walrus
# Text clients, Kafka clients, the console and /metrics, other nodes.
EXPOSE 9091 9092 9190 6000
ENTRYPOINT ["/opt/walrus/bin/walrus-start"]
