"""Clusters of walrusd and of Apache Kafka on 127.0.0.1, for measurements, and what their processes have used."""
import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import uuid
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from apache_kafka import ApacheKafka
from launch.servers import Programs, Server, Walrus, ask, free_ports, until

Parents = str | Sequence[str]  # the folder in which the nodes make theirs, or one for each node
Relay = Callable[[dict[int, int]], None]  # starts to pass connections on, from each port to its target


@contextlib.contextmanager
def running[Node: Server](nodes: list[Node]) -> Generator[list[Node]]:
    try:
        with ThreadPoolExecutor() as pool:
            list(pool.map(Server.start, nodes))
        yield nodes
    finally:
        for node in nodes:
            node.end_process(hard=True)  # the last ones would wait for a majority
        for node in nodes:
            node.stop()


class WalrusNode(Walrus):
    def __init__(self, parent: str, programs: Programs, number: int, ports: list[int]) -> None:
        super().__init__(parent, programs)
        self.port, self.raft_port, self.kafka_port, self.admin_port = ports
        self.flags = ["--node-id", str(number), "--kafka-port", str(self.kafka_port), "--admin-port", str(self.admin_port)]

    def has_caught_up(self) -> bool:
        """What the readiness probe of Kubernetes asks."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.admin_port, timeout=60)) as link:
            link.request("GET", "/readyz?replicas")
            return link.getresponse().status == 200

    def counter(self, name: str) -> float:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.admin_port, timeout=60)) as link:
            link.request("GET", "/metrics")
            return float(link.getresponse().read().decode().split(f"\n{name} ")[1].split()[0])

    def metrics(self) -> Any:
        return json.loads(ask(self.port, "METRICS")[3:])


def parent_of(parents: Parents, index: int) -> str:
    return parents if isinstance(parents, str) else parents[index]


@contextlib.contextmanager
def walrus_nodes(parents: Parents, programs: Programs, count: int, flags: Sequence[str] = (),
                 relay: Relay | None = None) -> Generator[list[WalrusNode]]:
    ports = free_ports(5 * count)
    nodes = [WalrusNode(parent_of(parents, index), programs, index + 1, ports[index:4 * count:count]) for index in range(count)]
    for node, relayed in zip(nodes, ports[4 * count:]):
        node.flags += [*flags, *(["--raft-advertise-port", str(relayed)] if relay else [])]
    if relay:
        relay({relayed: node.raft_port for node, relayed in zip(nodes, ports[4 * count:])})
    for node in nodes[1:]:
        node.flags += ["--join", f"127.0.0.1:{nodes[0].raft_port}"]
    with running(nodes):
        until(lambda: all(node.metrics()["voters"] == count for node in nodes), "all nodes vote")
        yield nodes


def kafka_nodes(parents: Parents, jars: pathlib.Path, count: int,
                relay: Relay | None = None) -> contextlib.AbstractContextManager[list[ApacheKafka]]:
    return running(configure_kafka_nodes(parents, jars, count, relay))


def configure_kafka_nodes(parents: Parents, jars: pathlib.Path, count: int, relay: Relay | None = None) -> list[ApacheKafka]:
    """Each node is a broker and a controller, and does not sync."""
    ports = free_ports(4 * count)
    controllers, internal = ports[count:2 * count], ports[2 * count:3 * count]
    advertised = ports[3 * count:] if relay else internal
    if relay:
        relay(dict(zip(advertised, internal)))
    voters = ",".join(f"{index + 1}@127.0.0.1:{port}" for index, port in enumerate(controllers))
    nodes = [ApacheKafka(parent_of(parents, index), jars, port) for index, port in enumerate(ports[:count])]
    cluster_id = str(uuid.uuid4())
    for index, node in enumerate(nodes):
        node.format_arguments = ("--cluster-id", cluster_id)
        with node.settings.open("a", encoding="utf-8") as settings:  # the later line counts
            settings.write(f"node.id={index + 1}\ncontroller.quorum.voters={voters}\noffsets.topic.replication.factor={count}\n"
                           f"listeners=CLIENTS://127.0.0.1:{node.port},NODES://127.0.0.1:{internal[index]},"
                           f"CONTROLLER://127.0.0.1:{controllers[index]}\n"
                           f"advertised.listeners=CLIENTS://127.0.0.1:{node.port},NODES://127.0.0.1:{advertised[index]}\n")
    return nodes


def processor_seconds(nodes: Sequence[Server | subprocess.Popen[str]]) -> float:
    fields = [pathlib.Path(f"/proc/{node.pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split() for node in nodes]
    return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")


def proc_sum(nodes: Sequence[Server], file: str, name: str) -> int:
    """The value of the line `name` in /proc/<pid>/<file>, summed over the nodes."""
    texts = ("\n" + pathlib.Path(f"/proc/{node.pid}/{file}").read_text(encoding="utf-8") for node in nodes)
    return sum(int(text.split(f"\n{name}:")[1].split()[0]) for text in texts)


def kafka_port(nodes: Sequence[Server]) -> int:
    return nodes[0].kafka_port if isinstance(nodes[0], WalrusNode) else nodes[0].port
