"""A cluster of Walrus or of Apache Kafka, with a node on each host of a Network."""
import argparse
import contextlib
import itertools
import json
import pathlib
import subprocess
import uuid
from typing import Any

import apache_kafka
import recording
from connection import Connection
from network import PEER_PORTS, Network, address_of, name_of
from nodes import until

KAFKA_PORT, TEXT_PORT, ADMIN_PORT = 9092, 9091, 9190
GROUP_RESOURCE = 32


class Cluster:
    def __init__(self, network: Network, folder: pathlib.Path, chosen: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.network, self.folder, self.chosen, self.stack = network, folder, chosen, stack
        self.bootstrap = ",".join(f"{address_of(host)}:{KAFKA_PORT}" for host in network.hosts)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.data: dict[int, pathlib.Path] = {}  # the directories of the nodes that have a volume of their own
        self.schemas = recording.load()["schemas"]

    def command(self, host: int) -> list[str]:
        raise NotImplementedError

    def findings(self) -> list[str] | None:
        """What the operator is told. None if the product has no such verdict."""
        return None

    def start(self, host: int) -> None:
        with open(self.folder / f"node{host}.log", "ab") as log:
            self.processes[host] = subprocess.Popen([*self.network.inside(host), "setpriv", "--pdeathsig", "KILL", *self.command(host)],
                                                    stdout=log, stderr=log)
        self.stack.enter_context(self.processes[host])
        self.stack.callback(self.processes[host].kill)

    def kill(self, host: int) -> None:
        self.processes[host].kill()
        self.processes[host].wait()

    def ask(self, api: str, version: int, request: dict[str, Any]) -> Any:
        """The response of the first node; None while it does not listen."""
        with contextlib.suppress(OSError, EOFError):
            connection = Connection(self.schemas, KAFKA_PORT, 30, address_of(1))
            with connection.socket:
                response = connection.ask(api, version, request)
                return response if isinstance(response, dict) else None
        return None

    def start_all(self) -> None:
        for host in self.network.hosts:
            self.start(host)
        until(lambda: len((self.quorum() or {}).get("CurrentVoters", [])) == len(self.network.hosts), "all nodes vote")
        until(lambda: len(self.ask("Metadata", 9, {"Topics": []})["Brokers"]) == len(self.network.hosts), "all nodes serve")

    def quorum(self) -> Any:
        response = self.ask("DescribeQuorum", 0, {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]})
        return response and response["Topics"] and response["Topics"][0]["Partitions"][0]

    def create(self, topic: str, share_group: str | None = None, partitions: int = 0) -> None:
        """By default each node leads one of its partitions."""
        wanted = {"Name": topic, "NumPartitions": partitions or len(self.network.hosts), "ReplicationFactor": 3}
        assert self.ask("CreateTopics", 5, {"Topics": [wanted], "timeoutMs": 30_000})["Topics"][0]["ErrorCode"] == 0, topic
        if share_group:
            config = {"ResourceType": GROUP_RESOURCE, "ResourceName": share_group,
                      "Configs": [{"Name": "share.auto.offset.reset", "Value": "earliest"}]}
            assert self.ask("IncrementalAlterConfigs", 1, {"Resources": [config]})["Responses"][0]["ErrorCode"] == 0

    def names_at_each_node(self, prefix: str, key_type: int) -> list[str]:
        """Groups (0) or transactional ids (1)."""
        def coordinator(name: str) -> int:
            return until(lambda: max(self.ask("FindCoordinator", 3, {"Key": name, "KeyType": key_type})["NodeId"], 0), "a coordinator")

        names: dict[int, str] = {}
        for number in itertools.takewhile(lambda _: len(names) < len(self.network.hosts), range(500)):
            host = coordinator(f"{prefix}{number}")
            names.setdefault(host, f"{prefix}{number}")
        return [names[host] for host in self.network.hosts]


class Walrus(Cluster):
    def command(self, host: int) -> list[str]:
        own = address_of(host)
        flags = {"node-id": host, "data-dir": self.data.get(host, self.folder / "data"), "shards": self.chosen.shards,
                 "raft-advertise-host": name_of(host), "join": ",".join(f"{name_of(each)}:{PEER_PORTS[0]}" for each in self.network.hosts)}
        for kind, port in {"raft": PEER_PORTS[0], "client": TEXT_PORT, "kafka": KAFKA_PORT, "admin": ADMIN_PORT}.items():
            flags |= {f"{kind}-host": own, f"{kind}-port": port}
        flags |= {"client-advertise-host": own, "kafka-advertise": own}
        if self.chosen.tls:
            flags |= {"tls-cert": self.folder / "node.crt", "tls-key": self.folder / "node.key", "tls-ca": self.folder / "ca.crt",
                      "tls-clients": "optional"}
        return [self.chosen.walrusd, *(f"--{name}={value}" for name, value in flags.items())]

    def start_all(self) -> None:
        if self.chosen.tls:
            self.make_certificates()
        super().start_all()
        until(lambda: not self.findings(), "all is well")

    def make_certificates(self) -> None:
        new = "-newkey rsa:2048 -nodes"
        names = ",".join(f"IP:{address_of(host)},DNS:{name_of(host)}" for host in self.network.hosts)
        for line in (f"req -x509 {new} -keyout ca.key -out ca.crt -subj /CN=ca",
                     f"req -new {new} -keyout node.key -out node.csr -subj /CN=node -addext subjectAltName={names}",
                     "x509 -req -in node.csr -CA ca.crt -CAkey ca.key -copy_extensions copy -days 90 -out node.crt"):
            subprocess.run(["openssl", *line.split(), *(["-days", "90"] if "-x509" in line else [])], cwd=self.folder, check=True,
                           capture_output=True)

    def findings(self) -> list[str]:
        addresses = ",".join(f"{address_of(host)}:{TEXT_PORT}" for host in self.network.hosts)
        status = subprocess.run([self.chosen.walrus_cli, "--addr", addresses, "status", "--json"], capture_output=True, check=False)
        health = json.loads(status.stdout)["health"]
        found = [each["text"] for each in health["findings"] if each["severity"] != "warning" or each["kind"].startswith("link_")]
        assert not (health["tolerance"] and any("cut off from another node" in text for text in found)), health
        return found


class Kafka(Cluster):
    """Each node is a broker and a controller. Apart from min.insync.replicas, it has Kafka's defaults."""

    def command(self, host: int) -> list[str]:
        java = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp", f"{self.chosen.directory / 'kafka-jars'}/*"]
        path, own = self.folder / f"kafka{host}.properties", address_of(host)
        if not path.exists():
            settings = {
                "process.roles": "broker,controller", "node.id": host, "min.insync.replicas": 2,
                "log.dirs": self.data.get(host, self.folder / f"data{host}"),
                "controller.quorum.voters": ",".join(f"{each}@{name_of(each)}:{PEER_PORTS[1]}" for each in self.network.hosts),
                "listeners": f"CLIENTS://{own}:{KAFKA_PORT},NODES://{own}:{PEER_PORTS[0]},CONTROLLER://{own}:{PEER_PORTS[1]}",
                "advertised.listeners": f"CLIENTS://{own}:{KAFKA_PORT},NODES://{name_of(host)}:{PEER_PORTS[0]}",
                "listener.security.protocol.map": "CLIENTS:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "inter.broker.listener.name": "NODES", "controller.listener.names": "CONTROLLER"}
            if host in self.data:  # otherwise the page cache takes the writes, and the volume is no limit
                settings["log.flush.interval.messages"] = 1
            path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()), encoding="utf-8")
            cluster_id = uuid.uuid5(uuid.NAMESPACE_URL, str(self.folder))
            subprocess.run([*java, "kafka.tools.StorageTool", "format", "--config", str(path), f"--cluster-id={cluster_id}"], check=True,
                           capture_output=True)
        return [*java, "kafka.Kafka", str(path)]


def fetch_kafka(directory: pathlib.Path) -> None:
    apache_kafka.fetch_jars(directory / "kafka-jars", apache_kafka.LIBRARIES)
