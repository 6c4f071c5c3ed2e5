#!/usr/bin/env python3
"""./dev bench memory: three nodes with little memory and slow volumes take many loads at once, through a kill and a repair.
docs/internals/benchmarks.md has the method."""
import argparse
import asyncio
import collections
import contextlib
import functools
import json
import logging
import os
import pathlib
import resource
import shutil
import signal
import socket
import ssl
import statistics
import struct
import sys
import tempfile
import time
from typing import Any

from cgroup import memory_group
from clients import NODES, REQUEST_TIMEOUT, Clients, keep_trying
from clusters import KAFKA_PORT, TEXT_PORT, Walrus
from connection import Connection
from launch.servers import Trouble
from launch.volume import emulated_volume
from load import Topic
from loads import MIB, TOPICS, Loads
from network import Network, address_of, leave_machine_network, run
from nodes import until

VOLUME_BYTES_PER_SECOND = 20_000_000
KILLED = 3
MAX_GROWTH = 1.1


class LimitedCluster(Walrus):
    def __init__(self, folder: pathlib.Path, chosen: argparse.Namespace, mebibytes: int, stack: contextlib.ExitStack) -> None:
        self.volumes = [stack.enter_context(emulated_volume(chosen.programs["emulated-volume"], str(folder), chosen.volume_bytes))
                        for _ in range(NODES if chosen.volume_bytes else 0)]
        super().__init__(Network(NODES, folder, stack), folder, chosen, stack)  # its hosts see the mounts that exist by now
        self.limit = mebibytes * MIB
        self.groups = {host: stack.enter_context(memory_group(str(host), self.limit)) for host in self.network.hosts}
        self.data = {host: (self.volumes[host - 1].path if self.volumes else folder) / f"data{host}" for host in self.network.hosts}
        self.asking: dict[int, Any] = {}
        for host in self.network.hosts:  # single packets would fill the machine's processors
            run("ip link set eth0 gso_max_segs 16; ethtool -K eth0 tso on gso on", self.network.inside(host))

    def command(self, host: int) -> list[str]:
        return [*self.groups[host].entering(), *super().command(host), "--http-api=full"]

    def start_empty(self, host: int) -> None:
        with self.volumes[host - 1].unlimited() if self.volumes else contextlib.nullcontext():
            shutil.rmtree(self.data[host])
        self.start(host)

    def metrics(self, host: int) -> dict[str, Any]:
        """Over a connection that stays open, since the node may refuse new ones. Empty if it does not answer."""
        try:
            if host not in self.asking:
                with socket.create_connection((address_of(host), TEXT_PORT), 5) as link:
                    self.asking[host] = self.stack.enter_context(link.makefile("rwb"))
            stream = self.asking[host]
            stream.write(struct.pack("<I", 7) + b"METRICS")
            stream.flush()
            return dict(json.loads(stream.read(*struct.unpack("<I", stream.read(4)))[3:]))
        except (OSError, struct.error, ValueError):
            self.asking.pop(host, None)
            return {}

    def fetch(self, topic: Topic, partition: int, offset: int) -> bytes:
        def records() -> list[bytes]:
            connection = Connection(self.schemas, KAFKA_PORT, 60, address_of(partition % NODES + 1))
            wanted = {"Partition": partition, "FetchOffset": offset, "PartitionMaxBytes": 16 * MIB}
            with connection.socket:
                response = connection.ask("Fetch", 11, {"MaxBytes": 16 * MIB, "Topics": [{"Topic": topic.name, "Partitions": [wanted]}]})
            found = response["Responses"][0]["Partitions"][0] if isinstance(response, dict) else {}
            return [found["Records"] or b""] if found.get("ErrorCode") in (0, 1) else []  # 1: the offset is past the end

        return bytes(until(records, f"{topic.name} is read")[0])


class Watch:
    """The peaks of the nodes' memory."""

    def __init__(self, cluster: LimitedCluster) -> None:
        self.cluster = cluster
        self.charged = self.sockets = 0
        self.fullest: dict[str, Any] = {"heap_bytes": 0}  # a node's report when its heap was largest
        self.pools: collections.Counter[str] = collections.Counter()
        self.history: dict[int, list[int]] = {host: [] for host in cluster.groups if host != KILLED}  # of private bytes

    def sample(self) -> None:
        for host, history in self.history.items():
            history.append(self.cluster.groups[host].private_bytes())
        for host, group in self.cluster.groups.items():
            self.sockets = max(self.sockets, group.socket_bytes())
            self.charged = max(self.charged, group.private_bytes() + group.socket_bytes())
            if memory := self.cluster.metrics(host).get("memory"):
                self.fullest = max(self.fullest, memory, key=lambda each: each["heap_bytes"])
                self.pools |= collections.Counter({pool["name"]: pool["used_bytes"] for pool in memory["pools"]})

    async def keep_sampling(self, interval: float) -> None:
        while True:
            await asyncio.to_thread(self.sample)
            await asyncio.sleep(interval)

    def check_growth(self) -> list[str]:
        """The first fifth of the time fills the pools."""
        faults = []
        for host, history in self.history.items():
            fifth = len(history) // 5
            medians = [statistics.median(history[part * fifth:(part + 1) * fifth]) / MIB for part in range(5)]
            print(f"node {host}, the median of each fifth of the time:", ", ".join(f"{each:.0f}" for each in medians), "MiB")
            faults += [f"node {host} has grown"] if medians[-1] > MAX_GROWTH * medians[1] else []
        return faults

    def private_mebibytes(self) -> list[int]:
        return [group.private_bytes() // MIB for group in self.cluster.groups.values()]


async def apply_loads(cluster: LimitedCluster, chosen: argparse.Namespace, watch: Watch) -> tuple[Loads, list[str]]:
    """Returns the loads, and what went wrong."""
    loads = Loads(Clients(cluster.schemas, ssl.create_default_context(cafile=cluster.folder / "ca.crt")), chosen.soak)
    await loads.prepare()
    names = chosen.load or list(loads.all())
    tasks = [asyncio.create_task(keep_trying(functools.partial(loads.clients.follow_leaders, list(TOPICS), 1))),
             asyncio.create_task(watch.keep_sampling(2 if chosen.soak else 0.2)), *loads.start([name for name in names if name == "light"])]
    # The light producers are the bystanders of the storm. As a part of it they would wait for a thousand handshakes.
    async with asyncio.timeout(REQUEST_TIMEOUT):
        while "light" in names and loads.done["light"] < 10 * NODES:
            await asyncio.sleep(0.1)
    tasks += loads.start([name for name in names if name != "light"])
    phases = {"all nodes": lambda: None, f"node {KILLED} is killed": functools.partial(cluster.kill, KILLED),
              "it returns with an empty disk": functools.partial(cluster.start_empty, KILLED)}
    faults = []
    for title, begin in list(phases.items())[:1 if chosen.no_faults else None] * chosen.rounds:
        begin()
        before = loads.done.copy()
        await asyncio.sleep(chosen.seconds)
        done = loads.done - before
        loads.forget_short_lived()
        print(f"{title}: {watch.private_mebibytes()} MiB;", ", ".join(f"{name} {done[name]}" for name in names), flush=True)
        faults += [f"{title}: no write of the load {name}" for name in ("small", "light") if name in names and not done[name]]
    for task in tasks:
        task.cancel()
    ended = await asyncio.gather(*tasks, return_exceptions=True)
    faults += sorted({f"a client has failed: {each!r}" for each in ended if isinstance(each, Exception)})
    return loads, faults + [f"the load {name} has achieved nothing" for name in names if not loads.done[name]]


def measure(chosen: argparse.Namespace, mebibytes: int, stack: contextlib.ExitStack) -> list[str]:
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="memory-", dir=chosen.build)))
    cluster = LimitedCluster(folder, chosen, mebibytes, stack)
    stack.callback(lambda: [shutil.copy(log, chosen.build / f"memory-{log.name}") for log in folder.glob("*.log")])
    cluster.start_all()
    watch = Watch(cluster)
    loads, faults = asyncio.run(apply_loads(cluster, chosen, watch))
    ended_at = time.monotonic()
    faults += [f"node {host} has ended, after {cluster.groups[host].kills()} kills for memory"
               for host, process in cluster.processes.items() if process.poll() is not None]
    if cluster.limit and watch.charged > cluster.limit:
        faults.append("with its sockets, a node has exceeded the limit")
    faults += watch.check_growth() if chosen.soak else []
    heap = watch.fullest
    print(f"peak of a node with its sockets: {watch.charged // MIB} MiB; of the sockets: {watch.sockets // MIB} MiB")
    print(f"largest heap: {heap['heap_bytes'] // MIB} MiB, {heap['unaccounted_bytes'] / heap['heap_bytes']:.0%} of it unaccounted")
    print("peaks of the pools, in MiB:",
          ", ".join(f"{pool['name']} {watch.pools[pool['name']] / MIB:.0f} of {pool['limit_bytes'] / MIB:.0f}" for pool in heap["pools"]))
    if not any("has ended" in fault for fault in faults):
        for volume in cluster.volumes:
            stack.enter_context(volume.unlimited())
        until(lambda: cluster.metrics(1).get("partitions_short_of_copies") == 0, "the repair is finished")
        missing = sum(topic.count_missing(functools.partial(cluster.fetch, topic)) for topic in loads.ledgers)
        acknowledged = sum(len(offsets) for topic in loads.ledgers for offsets in topic.acknowledged.values())
        print(f"{missing} of {acknowledged:,} acknowledged records are missing")
        faults += ["acknowledged records are missing"] if missing else []
        time.sleep(max(0.0, ended_at + 15 - time.monotonic()))
        print(f"{time.monotonic() - ended_at:.0f} s after the loads: {watch.private_mebibytes()} MiB")
    return faults


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench memory", description=__doc__)
    parser.add_argument("--mebibytes", type=int, nargs="+", default=[256, 1024], help="of each node; 0: no limit (default: 256 1024)")
    parser.add_argument("--seconds", type=int, default=40, help="of each of the three phases (default: 40)")
    parser.add_argument("--rounds", type=int, default=1, help="how often the phases are repeated")
    parser.add_argument("--load", action="append", help="only this one; may be repeated")
    parser.add_argument("--no-faults", action="store_true", help="only the first phase")
    parser.add_argument("--volume-bytes", type=int, default=VOLUME_BYTES_PER_SECOND,
                        help="a second; 0: the real disk (default: %(default)s)")
    parser.add_argument("--soak", action="store_true", help="an hour of paced loads with a short retention; fails if a node grows")
    parser.add_argument("--shards", type=int, default=1, help="of walrusd (default: 1)")
    parser.add_argument("--directory", dest="build", type=lambda text: pathlib.Path(text).resolve(), required=True, help=argparse.SUPPRESS)
    parser.add_argument("--programs", nargs="+", type=os.path.abspath, required=True, help=argparse.SUPPRESS)
    if parser.parse_args().soak:
        parser.set_defaults(mebibytes=[256], seconds=120, rounds=30, no_faults=True, volume_bytes=0)
    chosen = parser.parse_args()
    chosen.programs = {os.path.basename(path): path for path in chosen.programs}
    chosen.walrusd, chosen.walrus_cli, chosen.tls = chosen.programs["walrusd"], chosen.programs["walrus-cli"], True
    return chosen


def main() -> int:
    chosen = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the nodes, too
    logging.getLogger("asyncio").setLevel(logging.ERROR)  # it warns of each write to a connection that is closed
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    if not leave_machine_network():
        raise Trouble("this needs root")
    faults = []
    for mebibytes in chosen.mebibytes:
        print(f"== {mebibytes} MiB" if mebibytes else "== no limit", flush=True)
        with contextlib.ExitStack() as stack:
            faults += [f"{mebibytes} MiB: {fault}" for fault in measure(chosen, mebibytes, stack)]
    print(*faults, f"the last logs: {chosen.build}/memory-node*.log", sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Trouble as trouble:
        sys.exit(f"error: {trouble}")
