"""The clusters that `./dev ecosystem` starts on free ports of 127.0.0.1, and whose nodes it kills when a program asks."""
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable, Generator
from dataclasses import dataclass

import apache_kafka
from launch.servers import Server, Trouble, Walrus, ask, free_ports

# Without an authorizer Kafka refuses kafka-acls. Clients without a login keep all rights, as on Walrus.
KEEPS_ACLS = """authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
"""


@dataclass(frozen=True)
class Settings:
    """What a client needs of its cluster."""

    partitions: int = 1  # of a topic that is created without a number
    creates_topics: bool = True  # at their first use
    racks: bool = False  # node N of Walrus is in RACKN


class KafkaNode:
    """One node of Apache Kafka, so the leader comes back after it was killed."""

    def __init__(self, directory: pathlib.Path, settings: Settings = Settings()) -> None:
        jars = apache_kafka.fetch_jars(directory / "kafka-jars", apache_kafka.LIBRARIES)
        kafka = apache_kafka.ApacheKafka(str(directory), jars)
        with kafka.settings.open("a", encoding="utf-8") as file:
            file.write(f"{KEEPS_ACLS}num.partitions={settings.partitions}\nauto.create.topics.enable={settings.creates_topics}\n")
        self.servers: list[Server] = [kafka]

    def start(self) -> str:
        return f"127.0.0.1:{self.servers[0].start().port}"

    def environment(self) -> dict[str, str]:
        return {}

    def kill_leader(self, _: str) -> None:
        self.kill_node(1)

    def kill_node(self, _: int) -> None:
        self.servers[0].end_process(hard=True)
        self.servers[0].start()

    def heal(self) -> None:
        """The node is up already."""


class WalrusCluster:
    """Three nodes. One that was killed stays away until heal()."""

    def __init__(self, directory: pathlib.Path, walrusd: str, login: str | None, segment_entries: int | None,
                 settings: Settings = Settings()) -> None:
        self.directory = directory
        self.kafka_ports = free_ports(3)
        self.login = login
        self.walrus_cli = pathlib.Path(walrusd).resolve().parents[2] / "cli" / "walrus-cli"
        if login:
            make_certificates(directory)
        self.servers: list[Walrus] = []
        for index, port in enumerate(self.kafka_ports):
            flags = ["--node-id", str(index + 1), "--kafka-port", str(port), "--default-partitions", str(settings.partitions),
                     "--mirror-credentials-dir", str(directory)]
            if not settings.creates_topics:
                flags += ["--disable-kafka-topic-creation"]
            if settings.racks:
                flags += ["--rack", f"RACK{index + 1}"]
            if index > 0:
                flags += ["--join", f"127.0.0.1:{self.servers[0].raft_port}"]
            if segment_entries:
                flags += ["--max-segment-entries", str(segment_entries)]
            if login:
                flags += ["--tls-cert", f"{directory}/node.crt", "--tls-key", f"{directory}/node.key", "--tls-ca",
                          f"{directory}/ca.crt", "--tls-clients", "optional"]
            self.servers.append(Walrus(str(directory), {"walrusd": walrusd}, *flags))

    def start(self) -> str:
        for server in self.servers:
            server.start()
        self.wait_until_complete()
        if self.login:
            # Without a login one may only see how the cluster is, which this program does.
            self.ask("user", "add", "checks", "--admin", password="")
            self.ask("acl", "add", "ANONYMOUS", "describe", "cluster")
            self.ask("acl", "add", "ANONYMOUS", "describe", "topic", "*")
        return ",".join(f"127.0.0.1:{port}" for port in self.kafka_ports)

    def environment(self) -> dict[str, str]:
        """What a program is told beside $BOOTSTRAP."""
        told = {"WALRUSD": self.servers[0].programs["walrusd"], "WALRUS_CLI": str(self.walrus_cli),
                "WALRUS_ADDR": ",".join(f"127.0.0.1:{node.port}" for node in self.servers)}
        return told | ({"LOGIN": self.login, "CA": str(self.directory / "ca.crt")} if self.login else {})

    def ask(self, *command: str, password: str = "secret") -> None:
        user = ["--user", "checks"] if password else []
        done = subprocess.run([self.walrus_cli, "--addr", f"127.0.0.1:{self.servers[0].port}", *user, *command],
                              input="secret", env=os.environ | {"WALRUS_PASSWORD": password}, capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            raise Trouble(f"walrus-cli {' '.join(command)}: {done.stderr}")

    def wait_until_complete(self) -> None:
        """Waits until all three nodes vote and have all their replicas."""
        def is_complete(server: Walrus) -> bool:
            metrics = json.loads(ask(server.port, "METRICS")[3:])
            return bool(metrics["voters"] == 3 and metrics["partitions_short_of_copies"] == 0)

        deadline = time.monotonic() + 60
        while not all(map(is_complete, self.servers)):
            if time.monotonic() > deadline:
                raise Trouble("the three nodes have not formed a cluster with all replicas within a minute")
            time.sleep(0.1)

    def kill_leader(self, topic: str) -> None:
        state = json.loads(ask(self.servers[0].port, f"STATE {topic}")[3:])
        self.kill_node(state["segments"][-1]["leader_node"])

    def kill_node(self, node: int) -> None:
        self.servers[node - 1].end_process(hard=True)

    def heal(self) -> None:
        for server in self.servers:
            if server.process is None:
                server.start()
        self.wait_until_complete()


Cluster = KafkaNode | WalrusCluster


@contextlib.contextmanager
def running(cluster: Cluster, keep: Callable[[], bool]) -> Generator[str]:
    """The addresses of the started cluster. Its data and logs stay after an exception, or if `keep` says so at the end."""
    kept = True
    try:
        for server in cluster.servers:
            server.keep = True  # also of one that does not start
        yield cluster.start()
        kept = keep()
    finally:
        for server in cluster.servers:
            server.keep = kept
            server.stop()
            if kept:
                print(f"data and logs of a node: {server.folder}", file=sys.stderr)


def make_certificates(directory: pathlib.Path) -> None:
    """ca.crt, and node.crt with its key, for nodes on this machine."""
    new = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    for command in (["req", "-x509", *new, "-keyout", "ca.key", "-out", "ca.crt", "-days", "2", "-subj", "/CN=ca"],
                    ["req", "-new", *new, "-keyout", "node.key", "-out", "node.csr", "-subj", "/CN=node", "-addext",
                     "subjectAltName=IP:127.0.0.1"],
                    ["x509", "-req", "-in", "node.csr", "-CA", "ca.crt", "-CAkey", "ca.key", "-copy_extensions", "copy",
                     "-days", "2", "-out", "node.crt"]):
        subprocess.run(["openssl", *command], cwd=directory, check=True, capture_output=True)
