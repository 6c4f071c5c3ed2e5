#!/usr/bin/env python3
"""Consumer groups of KIP-848 and share groups: one walrusd and one Apache Kafka in turns, with franz-go as the client.

Called by `./dev bench groups`. Prints a table in Markdown. It needs Java, Maven and Go.
"""
import argparse
import pathlib
import statistics
import sys
import tempfile

from apache_kafka import LIBRARIES, ApacheKafka, fetch_jars
from bench_kafka import Client, WalrusForKafka
from launch.servers import Trouble

# These settings let a group have a heartbeat each second. Kafka does not sync, as by default.
KAFKA_SETTINGS = """group.consumer.min.heartbeat.interval.ms=1000
group.share.min.heartbeat.interval.ms=1000
share.coordinator.state.topic.num.partitions=4
"""
# The title and format of each figure of franz-load.
FIGURES = {"defaults": ("seconds until 50 members over 1,000 partitions are balanced", ".2f"),
           "quick": ("the same with heartbeats each second and no assignment interval", ".2f"),
           "rate": ("acknowledged records/s of one partition, 4 workers, 100 bytes", ",.0f")}


def measure(chosen: argparse.Namespace, folder: str) -> dict[str, list[dict[str, float]]]:
    programs = {pathlib.Path(path).name: path for path in chosen.programs}
    client = Client(programs, chosen.directory)
    kafka = ApacheKafka(folder, fetch_jars(chosen.directory / "kafka-jars", LIBRARIES))
    kafka.settings.write_text(kafka.settings.read_text(encoding="utf-8") + KAFKA_SETTINGS, encoding="utf-8")
    results: dict[str, list[dict[str, float]]] = {"walrusd": [], "Kafka": []}
    with kafka, WalrusForKafka(folder, programs) as walrus:
        client.franz(kafka, f"-share={chosen.records}")  # Java compiles Kafka's code meanwhile
        for argument in (f"-share={chosen.records}", "-balance"):
            for _ in range(chosen.rounds):
                for label, server in zip(results, (walrus, kafka)):
                    results[label].append(client.franz(server, argument))
                    print(label, results[label][-1], file=sys.stderr)
    return results


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench groups", description="The groups of Kafka 4, beside Apache Kafka.")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=3, help="of everything (3)")
    parser.add_argument("--records", type=int, default=1_000_000, help="for the share group in each round (1000000)")
    chosen = parser.parse_args()
    if chosen.rounds < 1 or chosen.records < 50_000:
        parser.error("it takes at least one round of 50000 records")
    try:
        with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-groups-") as folder:
            results = measure(chosen, folder)
    except Trouble as trouble:
        sys.exit(f"not measured: {trouble}")
    print(f"| median of {chosen.rounds} (least – most) | walrusd | Kafka, not synced |\n|---|---|---|")
    for name, (title, form) in FIGURES.items():
        columns = [[one[name] for one in each if name in one] for each in results.values()]
        print("|", title, *(f"| {statistics.median(each):{form}} ({min(each):{form}} – {max(each):{form}})" for each in columns), "|")


if __name__ == "__main__":
    main()
