#!/usr/bin/env python3
"""./dev bench overload: goodput against load, on three nodes whose disks, processors or links are full, beside Apache Kafka.
docs/internals/benchmarks.md has the method."""
import argparse
import contextlib
import functools
import os
import pathlib
import signal
import sys
import tempfile
import time
from collections.abc import Generator
from typing import Any, NamedTuple

from clusters import KAFKA_PORT, Cluster, Kafka, Walrus, fetch_kafka
from connection import Connection
from kafka_port import batch
from launch.servers import Trouble
from launch.volume import Volume, emulated_volume
from measuring import Panel, Series, draw
from network import Network, address_of, leave_machine_network, run
from nodes import until
from limits import VOLUME_BYTES_PER_SECOND, limited_links, limited_processors
from load import Crowd, Producer, Route, Topic

NODES = 3
PRODUCERS = (3, 30, 300)
WARM_UP_SECONDS = {"walrus": 3, "kafka": 15}  # Java compiles Kafka's code meanwhile
SETTLE_SECONDS = 3
RECOVERY_SECONDS = 5
LEADERS_LAST_SECONDS = 1


class Resource(NamedTuple):
    partitions: int
    record_bytes: int
    is_wide: bool = False  # a request has a batch for each partition of its node


RESOURCES = {"disks": Resource(24, 500_000), "processors": Resource(300, 100, is_wide=True), "links": Resource(24, 200_000)}


class Row(NamedTuple):
    producers: int
    records_per_second: float
    leader_changes: int
    elections: int
    light_p99: float
    light_p99_after: float


class Run:
    """One system with one full resource."""

    def __init__(self, cluster: Cluster, resource: Resource) -> None:
        self.cluster, self.resource, self.crowd = cluster, resource, Crowd()
        self.bulk, self.light = Topic("bulk", batch([os.urandom(resource.record_bytes)])), Topic("light", batch([b"x"]))
        self.known: dict[str, tuple[float, list[dict[str, Any]]]] = {}
        for topic, count in (self.bulk, resource.partitions), (self.light, NODES):
            cluster.create(topic.name, partitions=count)
            until(functools.partial(self.has_leaders, topic), f"{topic.name} has leaders")

    def partitions(self, topic: Topic, max_age: float = 0) -> list[dict[str, Any]]:
        asked_at, partitions = self.known.get(topic.name, (0, []))
        if time.monotonic() - asked_at > max_age and (response := self.cluster.ask("Metadata", 9, {"Topics": [{"Name": topic.name}]})):
            partitions = sorted(response["Topics"][0]["Partitions"], key=lambda each: each["PartitionIndex"])
            self.known[topic.name] = time.monotonic(), partitions
        return partitions

    def has_leaders(self, topic: Topic) -> bool:
        return min((each["LeaderId"] for each in self.partitions(topic)), default=0) > 0

    def route(self, topic: Topic, number: int) -> Route:
        """The producers take the nodes in turn, and the partitions of each."""
        host = number % NODES + 1
        led = [each["PartitionIndex"] for each in self.partitions(topic, LEADERS_LAST_SECONDS) if each["LeaderId"] == host]
        if not led:
            raise ConnectionError
        is_wide = self.resource.is_wide and topic is self.bulk
        return Route((address_of(host), KAFKA_PORT), led if is_wide else [led[number // NODES % len(led)]])

    def add(self, topic: Topic, count: int, depth: int, pause: float = 0) -> list[Producer]:
        producers = [Producer(topic, functools.partial(self.route, topic, number), depth, pause) for number in range(count)]
        self.crowd.producers += producers
        return producers

    def epochs(self) -> tuple[int, int]:
        """Of all partitions together, and of the metadata's leader."""
        of_partitions = sum(each["LeaderEpoch"] for topic in (self.bulk, self.light) for each in self.partitions(topic))
        return of_partitions, until(self.cluster.quorum, "the quorum is known")["LeaderEpoch"]

    def warm_up(self, seconds: float) -> None:
        producers = self.add(self.bulk, NODES, depth=1, pause=0.001 if self.resource.is_wide else 0.1)
        self.crowd.run(seconds)
        self.crowd.remove(producers)

    def light_p99(self, light: list[Producer], seconds: float) -> float:
        for producer in light:
            producer.waits.clear()
        self.crowd.run(seconds)
        waits = sorted(wait for each in light for wait in (*each.waits, time.monotonic() - each.waits_since))
        return waits[int(0.99 * len(waits))]

    def measure(self, count: int, seconds: float) -> Row:
        def records() -> int:
            return sum(map(len, self.bulk.acknowledged.values()))

        epochs = self.epochs()
        light, bulk = self.add(self.light, NODES, depth=1, pause=0.05), self.add(self.bulk, count, depth=5)
        self.crowd.run(SETTLE_SECONDS)
        before, p99 = records(), self.light_p99(light, seconds)
        rate = (records() - before) / seconds
        self.crowd.remove(bulk)
        self.crowd.run(RECOVERY_SECONDS)
        p99_after = self.light_p99(light, 2)
        self.crowd.remove(light)
        changes, elections = (now - earlier for now, earlier in zip(self.epochs(), epochs))
        return Row(count, rate, changes, elections, p99, p99_after)

    def fetch(self, topic: Topic, partition: int, offset: int) -> bytes:
        def records() -> list[bytes]:
            leader = self.partitions(topic, LEADERS_LAST_SECONDS)[partition]["LeaderId"]
            connection = Connection(self.cluster.schemas, KAFKA_PORT, 60, address_of(leader))
            wanted = {"Partition": partition, "FetchOffset": offset, "PartitionMaxBytes": 16 << 20}
            with connection.socket:
                response = connection.ask("Fetch", 11, {"MaxBytes": 16 << 20, "Topics": [{"Topic": topic.name, "Partitions": [wanted]}]})
            found = response["Responses"][0]["Partitions"][0]
            return [found["Records"] or b""] if found["ErrorCode"] in (0, 1) else []  # 1: the offset is past the end

        return bytes(until(records, f"{topic.name} is read")[0])

    def count_missing(self) -> int:
        return sum(topic.count_missing(functools.partial(self.fetch, topic)) for topic in (self.bulk, self.light))


@contextlib.contextmanager
def without_limits(volumes: list[Volume]) -> Generator[None]:
    with contextlib.ExitStack() as stack:
        for volume in volumes:
            stack.enter_context(volume.unlimited())
        yield


def run_system(system: str, name: str, chosen: argparse.Namespace, stack: contextlib.ExitStack) -> tuple[list[Row], int]:
    """The rows, and the acknowledged records that are missing."""
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="overload-", dir=chosen.build)))
    volumes = [stack.enter_context(emulated_volume(chosen.programs["emulated-volume"], str(folder), VOLUME_BYTES_PER_SECOND))
               for _ in range(NODES if name == "disks" else 0)]
    network = Network(NODES, folder, stack)
    for host in network.hosts:  # single packets would fill the machine's processors
        run("ip link set eth0 gso_max_segs 16; ethtool -K eth0 tso on gso on", network.inside(host))
    cluster = (Kafka if system == "kafka" else Walrus)(network, folder, chosen, stack)
    cluster.data = {host: volume.path / "data" for host, volume in zip(network.hosts, volumes)}
    with without_limits(volumes):
        cluster.start_all()
        load = Run(cluster, RESOURCES[name])
        load.warm_up(WARM_UP_SECONDS[system])
        for volume in volumes:
            volume.sync()
    rows = []
    with {"disks": contextlib.nullcontext, "processors": limited_processors, "links": limited_links}[name](cluster):
        for count in PRODUCERS:
            rows.append(row := load.measure(count, chosen.seconds))
            print(f"| {name} | {system} | {count} | {row.records_per_second:,.0f} | {row.leader_changes} | {row.elections} |",
                  f"{row.light_p99 * 1000:,.0f} | {row.light_p99_after * 1000:,.0f} |", flush=True)
    with without_limits(volumes):
        return rows, load.count_missing()


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench overload", description=__doc__)
    parser.add_argument("--resource", action="append", choices=list(RESOURCES), help="only this one; may be repeated")
    parser.add_argument("--only", choices=list(WARM_UP_SECONDS), help="one system")
    parser.add_argument("--seconds", type=int, default=15, help="of each row (default: 15)")
    parser.add_argument("--shards", type=int, default=1, help="of walrusd (default: 1)")
    parser.add_argument("--directory", dest="build", type=lambda text: pathlib.Path(text).resolve(), required=True, help=argparse.SUPPRESS)
    parser.add_argument("--programs", nargs="+", type=os.path.abspath, required=True, help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    chosen.programs = {os.path.basename(path): path for path in chosen.programs}
    chosen.walrusd, chosen.walrus_cli = chosen.programs["walrusd"], chosen.programs["walrus-cli"]
    chosen.directory, chosen.tls = chosen.build / "ecosystem", False
    return chosen


def main() -> int:
    chosen = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the nodes, too
    systems = [chosen.only] if chosen.only else list(WARM_UP_SECONDS)
    if "kafka" in systems:
        fetch_kafka(chosen.directory)
    if not leave_machine_network():
        raise Trouble("this needs root")
    print("| full | system | producers | records a second | new leaders | elections | light p99, ms | 5 s later |")
    print("|---" * 8 + "|")
    panels: list[Panel] = []
    missing = {}
    for name in chosen.resource or RESOURCES:
        series: list[Series] = []
        for system in systems:
            with contextlib.ExitStack() as stack:
                rows, missing[f"{system} with full {name}"] = run_system(system, name, chosen, stack)
            series.append({"name": system, "points": [(row.producers, row.records_per_second) for row in rows]})
        panels.append({"title": f"full {name}", "x": {"label": "producers", "log": True}, "y": {"label": "records a second"},
                       "series": series})
    draw(chosen.programs, plot := chosen.build / "plots/overload.svg", "Goodput against load", panels)
    print(*(f"{what}: {count} acknowledged records are missing" for what, count in missing.items()), f"plot: {plot}", sep="\n")
    return 1 if any(missing.values()) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Trouble as trouble:
        sys.exit(f"error: {trouble}")
