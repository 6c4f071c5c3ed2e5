#!/usr/bin/env python3
"""One node of Apache Kafka on 127.0.0.1, for `./dev ecosystem --against kafka` and for measurements.

The jars come from Maven by name, into the build directory. By hand, until Ctrl-C:

    tools/dev/apache_kafka.py build [--port 9092] [--synced]
"""
import argparse
import pathlib
import shutil
import signal
import subprocess
import sys
import time
import uuid

from launch.servers import Server, Trouble, free_ports

VERSION = "4.4.0"
# Kafka brings no logger of its own, and an API that is too old for the current ones. slf4j-simple writes to standard error.
LOGGER, NO_LOGGER = (("org.slf4j:slf4j-api:2.0.20", f"org.slf4j:slf4j-{kind}:2.0.20") for kind in ("simple", "nop"))
LIBRARIES = [f"org.apache.kafka:kafka_2.13:{VERSION}", *LOGGER]
MIRROR_MAKER = [f"org.apache.kafka:connect-mirror:{VERSION}", f"org.apache.kafka:connect-runtime:{VERSION}", *LOGGER]

POM = """<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>local</groupId><artifactId>jars</artifactId><version>1</version>
  <dependencies>{}</dependencies>
</project>
"""

SETTINGS = """process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=CLIENTS://127.0.0.1:{port},NODES://127.0.0.1:{nodes},CONTROLLER://127.0.0.1:{controller}
advertised.listeners=CLIENTS://127.0.0.1:{advertised},NODES://127.0.0.1:{nodes}
listener.security.protocol.map=CLIENTS:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=NODES
controller.listener.names=CONTROLLER
log.dirs={folder}/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=4
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=4
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.initial.rebalance.delay.ms=0
log.cleaner.backoff.ms=100
"""


def fetch_jars(folder: pathlib.Path, libraries: list[str]) -> pathlib.Path:
    """The folder with these libraries (group:artifact:version) and all that they need; fetched once."""
    done = folder / "complete"
    wanted = "\n".join(libraries)
    if done.exists() and done.read_text(encoding="utf-8") == wanted:
        return folder
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    tags = ("groupId", "artifactId", "version")
    dependencies = ("".join(f"<{tag}>{part}</{tag}>" for tag, part in zip(tags, library.split(":"))) for library in libraries)
    pom = folder / "pom.xml"
    pom.write_text(POM.format("".join(f"<dependency>{each}</dependency>" for each in dependencies)), encoding="utf-8")
    fetched = subprocess.run(["mvn", "-q", "-B", "-f", str(pom), "dependency:copy-dependencies", "-DincludeScope=runtime",
                              f"-DoutputDirectory={folder}"], capture_output=True, text=True, check=False)
    if fetched.returncode != 0:
        raise Trouble(f"Maven cannot fetch {', '.join(libraries)}: {fetched.stdout.strip()[-1000:]}")
    done.write_text(wanted, encoding="utf-8")
    return folder


class ApacheKafka(Server):
    """With `synced`, a record is on the disk before it is acknowledged, as with walrusd; Kafka's default is not to wait.

    `advertised` is the port that clients are told, where it is not the one that Kafka listens on.
    """

    kind = "kafka"
    patience = 300  # on a busy machine, after it was killed
    format_arguments: tuple[str, ...] = ()

    def __init__(self, parent: str, jars: pathlib.Path, port: int = 0, advertised: int = 0, synced: bool = False) -> None:
        super().__init__(parent)
        self.jars = jars
        free, nodes, controller = free_ports(3)
        self.port = port or free
        settings = SETTINGS.format(port=self.port, advertised=advertised or self.port, nodes=nodes, controller=controller,
                                   folder=self.folder)
        if synced:
            settings += "log.flush.interval.messages=1\n"
        self.settings = pathlib.Path(self.folder, "server.properties")
        self.settings.write_text(settings, encoding="utf-8")

    def add_tls_listener(self, key_and_certificate: pathlib.Path) -> int:
        """Before the start. Returns the listener's port."""
        port, = free_ports(1)
        settings = dict(line.split("=", 1) for line in self.settings.read_text(encoding="utf-8").splitlines())
        for name in ("listeners", "advertised.listeners"):
            settings[name] += f",TLS://127.0.0.1:{port}"
        settings["listener.security.protocol.map"] += ",TLS:SSL"
        settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(key_and_certificate)}
        self.settings.write_text("".join(f"{name}={value}\n" for name, value in settings.items()), encoding="utf-8")
        return port

    def java(self, *arguments: str) -> list[str]:
        return ["java", "-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp", f"{self.jars}/*", *arguments]

    def command(self) -> list[str]:
        if not pathlib.Path(self.folder, "data").exists():
            formatted = subprocess.run(self.java("kafka.tools.StorageTool", "format", "--config", str(self.settings),
                                                 "--cluster-id", str(uuid.uuid4()), *self.format_arguments),
                                       capture_output=True, text=True, check=False)
            if formatted.returncode != 0:
                raise Trouble(f"Kafka cannot format its data directory: {formatted.stderr.strip()[-1000:]}")
        return self.java("kafka.Kafka", str(self.settings))


def main() -> None:
    parser = argparse.ArgumentParser(description="Runs one node of Apache Kafka on 127.0.0.1 until Ctrl-C.")
    parser.add_argument("directory", type=pathlib.Path, help="for the jars, which stay, and the data, which is removed")
    parser.add_argument("--port", type=int, default=0, help="for clients (default: a free one)")
    parser.add_argument("--advertised", type=int, default=0, help="the port that clients are told, for a proxy before Kafka")
    parser.add_argument("--synced", action="store_true", help="sync each record to the disk before it is acknowledged")
    chosen = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops Kafka, too
    jars = fetch_jars(chosen.directory.resolve() / "kafka-jars", LIBRARIES)
    with ApacheKafka(str(chosen.directory.resolve()), jars, chosen.port, chosen.advertised, chosen.synced) as kafka:
        print(f"bootstrap.servers=127.0.0.1:{kafka.port}", flush=True)
        try:
            while kafka.process is not None and kafka.process.poll() is None:
                time.sleep(0.2)
        except KeyboardInterrupt:
            pass


if __name__ == "__main__":
    main()
