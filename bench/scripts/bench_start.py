#!/usr/bin/env python3
"""`./dev bench start`: from the start of an empty broker until a new group has consumed a record, beside Apache Kafka.

Both have no initial rebalance delay, and Kafka's offsets topic has one partition, as under Testcontainers.
"""
import argparse
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

from apache_kafka import LIBRARIES, ApacheKafka, fetch_jars
from launch.servers import DevBroker, Server, Trouble, free_ports


def first_record(server: Server) -> tuple[float, float]:
    """Seconds until the port is open, and until the record is consumed. Formatting Kafka's directory counts."""
    kcat = ["timeout", "120", "kcat", "-q", "-b", f"127.0.0.1:{server.port}"]
    started = time.monotonic()
    with server:
        listening = time.monotonic()
        subprocess.run([*kcat, "-P", "-t", "first"], input=b"hello", check=True)
        with subprocess.Popen([*kcat, "-u", "-c1", "-Xauto.offset.reset=earliest", "-G", "new", "first"], stdout=subprocess.PIPE) as reader:
            if reader.stdout is None or reader.stdout.readline() != b"hello\n":
                raise Trouble(f"{server.kind} has not delivered the record")
            return listening - started, time.monotonic() - started


def measure(chosen: argparse.Namespace, folder: str) -> dict[str, list[tuple[float, float]]]:
    jars = fetch_jars(chosen.directory / "kafka-jars", LIBRARIES)
    results: dict[str, list[tuple[float, float]]] = {"walrusd --dev": [], "Kafka": []}
    for _ in range(chosen.rounds):
        results["walrusd --dev"].append(first_record(DevBroker(folder, chosen.programs[0], free_ports(1)[0])))
        kafka = ApacheKafka(folder, jars)
        with kafka.settings.open("a", encoding="utf-8") as settings:
            settings.write("offsets.topic.num.partitions=1\n")
        results["Kafka"].append(first_record(kafka))
    return results


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench start", description="The time to the first record, beside Apache Kafka.")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=5, help="of each, in turns (5)")
    chosen = parser.parse_args()
    if chosen.rounds < 1:
        parser.error("it takes at least one round")
    try:
        with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-start-") as folder:
            results = measure(chosen, folder)
    except (Trouble, subprocess.CalledProcessError) as trouble:
        sys.exit(f"not measured: {trouble}")
    print(f"| seconds, median of {chosen.rounds} (least – most) | the port is open | the record is consumed |\n|---|---|---|")
    for name, rounds in results.items():
        print("|", name, *(f"| {statistics.median(each):.2f} ({min(each):.2f} – {max(each):.2f})" for each in zip(*rounds)), "|")


if __name__ == "__main__":
    main()
