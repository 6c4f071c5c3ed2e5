#!/usr/bin/env python3
"""What the metadata costs: the memory of each kind of entry, and three nodes with all of them beside three empty ones.

Called by `./dev bench state`. Prints two tables in Markdown. It takes about a quarter of an hour, and 10 GiB of memory.
"""
import argparse
import contextlib
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import unittest.mock
import urllib.request
from collections.abc import Callable, Generator, Sequence

import kafka_bursts as kafka
from launch.clusters import WalrusNode, proc_sum, processor_seconds
from launch.servers import Programs, Trouble, ask, free_ports, until
from measuring import machine

ROOT = pathlib.Path(__file__).resolve().parents[2]
PARTITIONS = 20
WATCHED_SECONDS = 60


def sent(node: WalrusNode, count: int, request: Callable[[int], kafka.Request]) -> None:
    for first in range(0, count, 50_000):
        kafka.send_all([node.kafka_port], map(request, range(first, min(count, first + 50_000))))


def restart(node: WalrusNode, while_stopped: Callable[[], object] = lambda: None) -> float:
    """Seconds from the start until it serves."""
    node.end_process()
    while_stopped()
    began = time.monotonic()
    node.start()
    return time.monotonic() - began


def memory_after_start(node: WalrusNode) -> int:
    """Without the pages that the start has freed, which the allocator would keep for a while."""
    with unittest.mock.patch.dict(os.environ, MALLOC_CONF="dirty_decay_ms:0,muzzy_decay_ms:0"):
        restart(node)
    time.sleep(2)
    memory = proc_sum([node], "status", "VmRSS") * 1024
    restart(node)
    return memory


def fill(node: WalrusNode, programs: Programs, scale: float) -> None:
    def add_share_groups() -> None:
        sent(node, share_groups, lambda n: kafka.start_share_group(f"pod-{n}", "wide"))
        sent(node, share_groups, lambda n: kafka.configure_group(f"pod-{n}"))

    ids, groups, share_groups, segments = (int(scale * count) for count in (1_000_000, 100_000, 20_000, 1_000_000))
    add_segments = [programs["add_evicted_segments"], f"{node.folder}/data/node_1/raft", "tiered", str(segments // PARTITIONS)]
    # The smallest first: what the allocator keeps of a large table would hide them.
    steps: list[tuple[str, int, Callable[[], object]]] = [
        ("a share group with a work queue and a config", share_groups, add_share_groups),
        ("a consumer group with one offset", groups, lambda: sent(node, groups, lambda n: kafka.commit_offsets(f"app-{n}", "wide", 1))),
        ("each further offset", groups * (PARTITIONS - 1),
         lambda: sent(node, groups, lambda n: kafka.commit_offsets(f"app-{n}", "wide", PARTITIONS))),
        ("a transactional id of 40 bytes", ids, lambda: sent(node, ids, lambda n: kafka.init_producer(f"flink-sink-{n:029}"))),
        ("an evicted segment", segments, lambda: restart(node, lambda: subprocess.run(add_segments, check=True)))]
    print("| entry | added | bytes of the budget, each | bytes of memory, each | seconds to add them | start afterwards, s |")
    print("|---" * 6 + "|")
    before = node.metrics()["metadata"]["used_bytes"], memory_after_start(node)
    for name, count, add in steps:
        began = time.monotonic()
        add()
        adding, start = time.monotonic() - began, restart(node)
        after = node.metrics()["metadata"]["used_bytes"], memory_after_start(node)
        budget, memory = ((new - old) / count for new, old in zip(after, before))
        print(f"| {name} | {count:,} | {budget:.0f} | {memory:.0f} | {adding:.0f} | {start:.1f} |", flush=True)
        before = after


def scrape(nodes: Sequence[WalrusNode]) -> None:
    for node in nodes:
        urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics", timeout=60).read()


def write_times(node: WalrusNode) -> list[float]:
    """Milliseconds, sorted, of a writer that goes round three topics."""
    times: list[float] = []
    with socket.create_connection(("127.0.0.1", node.port), timeout=60) as link, link.makefile("rb") as stream:
        for _ in range(WATCHED_SECONDS * 200):
            request = f"PUT busy{len(times) % 3} x".encode()
            began = time.monotonic()
            link.sendall(len(request).to_bytes(4, "little") + request)
            if (reply := stream.read(int.from_bytes(stream.read(4), "little"))) != b"OK":
                raise Trouble(f"a writer got {reply.decode()}")
            times.append(1000 * (time.monotonic() - began))
            time.sleep(max(0.0, began + 0.005 - time.monotonic()))
    return sorted(times)


@contextlib.contextmanager
def three_nodes(folder: str, programs: Programs) -> Generator[list[WalrusNode]]:
    """Only the first is started."""
    ports, bucket = free_ports(12), tempfile.mkdtemp(dir=folder)
    nodes = [WalrusNode(folder, programs, index + 1, ports[index::3]) for index in range(3)]
    try:
        for node in nodes:
            node.patience = 120
            node.flags += ["--bucket", bucket, *(["--join", f"127.0.0.1:{nodes[0].raft_port}"] if node is not nodes[0] else [])]
        nodes[0].start()
        for topic in "wide", "tiered":
            ask(nodes[0].port, f"REGISTER {topic} partitions={PARTITIONS}")
        until(lambda: (nodes[0].metrics().get("backup") or {}).get("recovery_point_ms"), "the first checkpoint")
        yield nodes
    finally:
        for node in nodes:
            node.end_process(hard=True)


def watch(nodes: list[WalrusNode]) -> dict[str, float]:
    began = time.monotonic()
    nodes[1].start()
    joined = time.monotonic() - began
    nodes[2].start()
    until(lambda: all(node.metrics()["voters"] == 3 for node in nodes), "all nodes vote")
    for number in range(3):
        if not (reply := ask(nodes[0].port, f"REGISTER busy{number} replicas=3")).startswith("OK"):
            raise Trouble(f"REGISTER: {reply}")
    started = restart(nodes[2])
    time.sleep(15)
    before = [processor_seconds([node]) for node in nodes]
    for _ in range(WATCHED_SECONDS // 15):
        scrape(nodes)
        time.sleep(15)
    idle = max(processor_seconds([node]) - used for node, used in zip(nodes, before)) / WATCHED_SECONDS
    times = write_times(nodes[1])
    usage = nodes[0].metrics()["metadata"]
    figures = {"budget used, MB": usage["used_bytes"] / 1e6, "snapshot, MB": usage["snapshot_bytes"] / 1e6,
               "memory of a node, MB": max(proc_sum([node], "status", "VmRSS") for node in nodes) * 1024 / 1e6,
               "a node joins, s": joined, "a node starts, s": started, "the busiest idle node, % of a core": 100 * idle,
               "a writer's p99, ms": times[len(times) * 99 // 100], "its longest wait, ms": times[-1]}
    began = time.monotonic()
    if not (reply := ask(nodes[0].port, "CHECKPOINT", 300)).startswith(("OK", "ERR refused")):  # the objects are missing
        raise Trouble(f"CHECKPOINT: {reply}")
    return figures | {"a checkpoint, s": time.monotonic() - began,
                      "peak memory of a node, MB": max(proc_sum([node], "status", "VmHWM") for node in nodes) * 1024 / 1e6}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench state")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--scale", type=float, default=1, help="times a million ids, two million offsets and a million segments")
    chosen = parser.parse_args()
    if not 0.001 <= chosen.scale <= 1.1:
        parser.error("--scale takes 0.001 to 1.1, which fills the default budget")
    programs = {pathlib.Path(path).name: path for path in chosen.programs}
    print(f"Measured on {machine(ROOT)}\n")
    with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-state-") as folder:
        try:
            with three_nodes(folder, programs) as nodes:
                fill(nodes[0], programs, chosen.scale)
                full = watch(nodes)
            with three_nodes(folder, programs) as nodes:
                empty = watch(nodes)
        except Trouble as trouble:
            sys.exit(str(trouble))
    print("\n| three nodes | empty | with all of that |\n|---|---|---|")
    for name, value in full.items():
        print(f"| {name} | {round(empty[name], 1):g} | {round(value, 1):g} |")


if __name__ == "__main__":
    main()
