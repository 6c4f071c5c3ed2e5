#!/usr/bin/env python3
"""`./dev bench mirror`: a backlog is copied from one broker of Apache Kafka to one new node, by a mirror and by MirrorMaker 2.

The rate is taken after the first fifth, so that the start of the JVM does not count. Memory is the peak of the process that
copies: for a mirror the whole node, and for MirrorMaker its JVM without the node.
"""
import argparse
import contextlib
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator

from apache_kafka import LIBRARIES, MIRROR_MAKER, ApacheKafka, fetch_jars
from launch.clusters import WalrusNode, walrus_nodes
from launch.servers import Trouble, ask, until

PARTITIONS = 6
RECORD_BYTES = 1000
SETTINGS = """clusters=kafka,walrus
kafka->walrus.enabled=true
topics=backlog
tasks.max=2
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
kafka.consumer.isolation.level=read_committed
emit.heartbeats.enabled=false
sync.topic.acls.enabled=false
walrus.producer.batch.size=524288
walrus.producer.linger.ms=10
""" + "".join(f"{topic}replication.factor=1\n" for topic in (
    "", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "offset.storage.", "status.storage.", "config.storage."))


def fill(kafka: ApacheKafka, records: int, codec: str) -> None:
    numbers = random.Random(1)
    words = [numbers.randbytes(10).hex() for _ in range(1000)]
    lines = "".join("".join(numbers.choices(words, k=RECORD_BYTES // 20)) + "\n" for _ in range(records // PARTITIONS)).encode()
    for partition in range(PARTITIONS):
        subprocess.run(["kcat", "-P", "-b", f"127.0.0.1:{kafka.port}", "-t", "backlog", "-p", str(partition), "-z", codec],
                       input=lines, check=True)


def copied(node: WalrusNode) -> int:
    replies = (ask(node.port, f"STATE backlog#{partition}" if partition else "STATE backlog") for partition in range(PARTITIONS))
    return sum(json.loads(reply[3:])["total_entries"] for reply in replies if reply.startswith("OK"))


@contextlib.contextmanager
def copying(kafka: ApacheKafka, node: WalrusNode, jars: pathlib.Path | None) -> Generator[int]:
    """With MirrorMaker if its jars are given. Yields the id of the process that copies."""
    if jars is None:
        reply = ask(node.port, f"MIRROR ADD old source=127.0.0.1:{kafka.port} topics=backlog")
        if not reply.startswith("OK"):
            raise Trouble(reply)
        yield node.pid
        return
    settings = pathlib.Path(kafka.folder, "mirror-maker.properties")
    settings.write_text(f"{SETTINGS}kafka.bootstrap.servers=127.0.0.1:{kafka.port}\nwalrus.bootstrap.servers=127.0.0.1:{node.kafka_port}\n")
    heap = ["-Xms256M", "-Xmx2G"]  # the defaults of connect-mirror-maker.sh
    with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "java", *heap, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                           "-cp", f"{jars}/*", "org.apache.kafka.connect.mirror.MirrorMaker", str(settings)]) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def watch(node: WalrusNode, pid: int, records: int) -> tuple[float, float]:
    """MB/s before compression, and MiB."""
    until(lambda: copied(node) >= records // 5, "the first fifth is copied", 600)
    first, started = copied(node), time.monotonic()
    if first > records // 2:
        raise Trouble("the copy is too short to be timed: give more --records")
    until(lambda: copied(node) >= records, "all is copied", 600)
    peak = int(pathlib.Path(f"/proc/{pid}/status").read_text(encoding="utf-8").split("VmHWM:")[1].split()[0])
    return (records - first) * RECORD_BYTES / 1e6 / (time.monotonic() - started), peak / 1024


def measure(chosen: argparse.Namespace, folder: str) -> dict[str, list[tuple[float, float]]]:
    copiers = {"a mirror": None, "MirrorMaker 2": fetch_jars(chosen.directory / "mirror-maker-jars", MIRROR_MAKER)}
    kafka = ApacheKafka(folder, fetch_jars(chosen.directory / "kafka-jars", LIBRARIES))
    with kafka.settings.open("a", encoding="utf-8") as settings:
        settings.write(f"num.partitions={PARTITIONS}\n")
    records = chosen.records // PARTITIONS * PARTITIONS
    results: dict[str, list[tuple[float, float]]] = {name: [] for name in copiers}
    with kafka:
        fill(kafka, records, chosen.codec)
        subprocess.run(["sync", "--file-system", folder], check=True)
        for name, jars in list(copiers.items()) * chosen.rounds:
            with walrus_nodes(folder, {"walrusd": chosen.programs[0]}, 1) as (node,), copying(kafka, node, jars) as pid:
                results[name].append(watch(node, pid, records))
    return results


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench mirror", description="A mirror's rate and memory, beside MirrorMaker 2.")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=3, help="of each, in turns (3)")
    parser.add_argument("--records", type=int, default=1_200_000, help="of 1,000 bytes (1,200,000)")
    parser.add_argument("--codec", choices=("none", "gzip", "snappy", "lz4", "zstd"), default="none", help="at the source (none)")
    chosen = parser.parse_args()
    if chosen.rounds < 1 or chosen.records < PARTITIONS:
        parser.error("it takes at least one round, and a record for each partition")
    try:
        with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-mirror-") as folder:
            results = measure(chosen, folder)
    except (Trouble, subprocess.CalledProcessError) as trouble:
        sys.exit(f"not measured: {trouble}")
    print(f"| median of {chosen.rounds} (least – most) | MB/s | peak memory, MiB |\n|---|---|---|")
    for name, rounds in results.items():
        print("|", name, *(f"| {statistics.median(each):.0f} ({min(each):.0f} – {max(each):.0f})" for each in zip(*rounds)), "|")


if __name__ == "__main__":
    main()
