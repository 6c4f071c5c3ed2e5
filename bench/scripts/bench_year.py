#!/usr/bin/env python3
"""A year in an hour: three nodes under churn, with all retention times shortened alike. Fails unless they level off.

Called by `./dev bench year`. Prints a table in Markdown, with the most that any node had in each month.
"""
import argparse
import os
import pathlib
import struct
import sys
import tempfile
import time
import urllib.request
from typing import NamedTuple

import kafka_bursts as kafka
from bench_partitions import ask_until_ok
from launch.clusters import WalrusNode, proc_sum, walrus_nodes
from launch.servers import Trouble, until
from measuring import machine

ROOT = pathlib.Path(__file__).resolve().parents[2]
MONTHS, DAYS_OF_A_MONTH = 12, 30
# What a day leaves behind.
IDS, GROUPS, SHARE_GROUPS, PRODUCERS, TOPICS, SEGMENTS = 1000, 100, 20, 100, 2, 10
PARTITIONS = 10


class Sample(NamedTuple):
    memory_mb: float
    files: int
    disk_mb: float
    descriptors: int
    budget_mb: float
    snapshot_mb: float


# The last quarter may exceed the one before it by a tenth, and by this much: the allocator's variation, or a file of the WAL.
SLACK = Sample(memory_mb=4, files=20, disk_mb=70, descriptors=10, budget_mb=0.1, snapshot_mb=0.1)


def sample(node: WalrusNode) -> Sample:
    sizes = []
    for folder, _, names in os.walk(f"{node.folder}/data"):
        for name in names:
            try:
                sizes.append(os.stat(f"{folder}/{name}").st_size)
            except FileNotFoundError:
                pass
    urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics", timeout=60).read()
    usage = node.metrics()["metadata"]
    return Sample(proc_sum([node], "status", "VmRSS") * 1024 / 1e6, len(sizes), sum(sizes) / 1e6, len(os.listdir(f"/proc/{node.pid}/fd")),
                  usage["used_bytes"] / 1e6, usage["snapshot_bytes"] / 1e6)


def highest(samples: list[Sample]) -> Sample:
    return Sample._make(max(column) for column in zip(*samples))


def live_a_day(nodes: list[WalrusNode], day: int) -> None:
    """Topics are deleted after three days. All else is abandoned."""
    node, ports = nodes[day % len(nodes)], [each.kafka_port for each in nodes]
    topics = [f"job-{day}-{n}" for n in range(TOPICS)]
    ask_until_ok(node, [f"REGISTER {topic} partitions=2" for topic in topics])
    ask_until_ok(node, [f"PUT {topic} x" for topic in topics] + [f"PUT events {n}" for n in range(SEGMENTS * 10)])
    if day >= 3:
        ask_until_ok(node, [f"DELETE job-{day - 3}-{n}" for n in range(TOPICS)])
    kafka.send_all(ports, (kafka.init_producer(f"sink-{day}-{n}") for n in range(IDS)))
    kafka.send_all(ports, (kafka.commit_offsets(f"app-{day}-{n}", topics[0] if n % 10 == 0 else "orders", 2 if n % 10 == 0 else PARTITIONS)
                           for n in range(GROUPS)))
    kafka.send_all(ports, (kafka.configure_group(f"pod-{day}-{n}") for n in range(SHARE_GROUPS)))
    kafka.send_all(ports, (kafka.start_share_group(f"pod-{day}-{n}", "orders") for n in range(SHARE_GROUPS)))
    granted = kafka.send_all(ports, [kafka.init_producer(None)] * PRODUCERS)
    kafka.send_all(ports, (kafka.produce_first("orders", struct.unpack_from(">q", each, 6)[0]) for each in granted))


def live_a_year(nodes: list[WalrusNode], day_seconds: float) -> list[Sample]:
    week_ms = round(7000 * day_seconds)
    until(lambda: all(node.metrics()["metadata_level"] > 1 for node in nodes), "the metadata level rises")
    ask_until_ok(nodes[0], [f"REGISTER orders partitions={PARTITIONS} retention_ms={week_ms}",
                            f"REGISTER events segment_entries=10 retention_ms={week_ms}"])
    print(f"| month | {' | '.join(name.replace('_mb', ', MB') for name in Sample._fields)} |\n{'|---' * (1 + len(Sample._fields))}|")
    months = []
    for month in range(MONTHS):
        samples = []
        for day in range(month * DAYS_OF_A_MONTH, (month + 1) * DAYS_OF_A_MONTH):
            began = time.monotonic()
            live_a_day(nodes, day)
            samples.append(sample(nodes[day % len(nodes)]))
            time.sleep(max(0.0, began + day_seconds - time.monotonic()))
        months.append(highest(samples))
        print(f"| {month + 1} | {' | '.join(f'{round(value, 1):g}' for value in months[-1])} |", flush=True)
    return months


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench year")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--minutes", type=float, default=60, help="that the year takes; at least 6")
    chosen = parser.parse_args()
    if chosen.minutes < 6:
        parser.error("--minutes takes 6 or more: a day has to last a second")
    day_seconds = chosen.minutes * 60 / (MONTHS * DAYS_OF_A_MONTH)
    flags = [f"--{name}-ms={round(days * 1000 * day_seconds)}" for name, days in (
        ("offsets-retention", 7), ("share-group-retention", 35), ("transactional-id-expiration", 7), ("producer-id-expiration", 1),
        ("monitor-check", 0.5))]
    print(f"Measured on {machine(ROOT)} A day takes {day_seconds:.1f} s.\n")
    with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-year-") as folder:
        try:
            with walrus_nodes(folder, {pathlib.Path(path).name: path for path in chosen.programs}, 3, flags) as nodes:
                months = live_a_year(nodes, day_seconds)
        except Trouble as trouble:
            sys.exit(str(trouble))
    growing = [name for name, earlier, last, slack in zip(Sample._fields, highest(months[-6:-3]), highest(months[-3:]), SLACK)
               if last > 1.1 * earlier + slack]
    if growing:
        sys.exit(f"still growing in the last quarter: {', '.join(growing)}")
    print("\nAll figures have levelled off.")


if __name__ == "__main__":
    main()
