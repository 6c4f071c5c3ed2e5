#!/usr/bin/env python3
"""walrusd beside a real Apache Kafka, with librdkafka as the client of both, round by round.

Called by `./dev bench kafka`. Prints tables in Markdown. It needs Java, Maven and librdkafka-dev; Kafka's jars come by name
into the build directory. Each server is one node, and all keep their data on the same disk.
"""
import argparse
import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any, NamedTuple

from apache_kafka import LIBRARIES, VERSION, ApacheKafka, fetch_jars
from bench_servers import Programs, Server, Trouble, Walrus, busy, free_ports, machine

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
TOOLS = f"org.apache.kafka:kafka-tools:{VERSION}"


class Row(NamedTuple):
    name: str
    title: str
    size: int  # of a record, in bytes
    partitions: int = 1
    producers: int = 1
    waits: bool = False  # each producer waits for the answer to a record before it writes the next one
    reads: bool = False  # what was written before


ROWS = [
    Row("produce-100", "one producer, 100 B", 100),
    Row("produce-1k", "one producer, 1 KiB", 1024),
    Row("wait-100", "64 producers that wait for each answer, 100 B", 100, producers=64, waits=True),
    Row("wait-1k", "64 producers that wait for each answer, 1 KiB", 1024, producers=64, waits=True),
    Row("partitions-1000", "one producer, 1,000 partitions in turn, 100 B", 100, partitions=1000),
    Row("consume", "one consumer, 1 KiB", 1024, reads=True),
]


class WalrusForKafka(Walrus):
    """walrusd whose Kafka port is self.port."""

    kind = "walrusd"

    def __init__(self, parent: str, programs: Programs) -> None:
        kafka_port = free_ports(1)[0]
        super().__init__(parent, programs, "--kafka-port", str(kafka_port))
        self.text_command = super().command()  # names the port for text clients
        self.port = kafka_port

    def command(self) -> list[str]:
        return self.text_command

    def answers(self) -> bool:
        return Server.answers(self)


class Client:
    """kafka-load (bench/kafka) with the same arguments for all servers, and Kafka's tool for topics."""

    def __init__(self, program: str, jars: pathlib.Path) -> None:
        self.program = program
        self.jars = jars

    def run(self, *command: str) -> str:
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=1200)
        if done.returncode != 0:
            raise Trouble(f"{command[0]}: {(done.stderr or done.stdout).strip()[-600:]}")
        return done.stdout

    def create_topic(self, server: Server, partitions: int) -> None:
        self.run("java", "-cp", f"{self.jars}/*", "org.apache.kafka.tools.TopicCommand", "--create", "--topic", "measured",
                 "--bootstrap-server", f"127.0.0.1:{server.port}", "--partitions", str(partitions), "--replication-factor", "1")

    def load(self, what: str, server: Server, row: Row, records: int) -> dict[str, Any]:
        arguments = ["--addr", f"127.0.0.1:{server.port}", "--partitions", str(row.partitions), "--records", str(records)]
        if what == "produce":
            arguments += ["--size", str(row.size), "--producers", str(row.producers), *(["--wait"] if row.waits else [])]
        result: dict[str, Any] = json.loads(self.run(self.program, what, *arguments))
        return result


def resident_mib(server: Server) -> float:
    """The most memory that the server has had."""
    status = pathlib.Path(f"/proc/{server.pid}/status").read_text(encoding="utf-8")
    peak = re.search(r"VmHWM:\s+(\d+)", status)
    if peak is None:  # a process that has ended has no memory
        raise Trouble("the server has ended before its memory was read")
    return int(peak[1]) / 1024


def measure(client: Client, server: Server, row: Row, records: int) -> dict[str, float]:
    client.create_topic(server, row.partitions)
    if row.waits:
        records //= 20
    client.load("produce", server, row, records // 5)  # Java compiles Kafka's code meanwhile
    result = client.load("produce", server, row, records)
    if row.reads:
        client.load("consume", server, row, records)
        result = client.load("consume", server, row, records)
    p99 = {"p99": result["latency_ns"]["p99"] / 1e6} if "latency_ns" in result else {}
    return {"rate": result["records_per_second"], "memory": resident_mib(server)} | p99


def median(results: list[dict[str, float]], what: str) -> float:
    return statistics.median(each[what] for each in results)


def table(title: str, results: dict[str, list[dict[str, float]]]) -> str:
    lines = [f"### {title}", "", "| server | records/s (least – most) | p99 | memory | walrusd has |", "|---|---|---|---|---|"]
    own = median(results["walrusd"], "rate") if "walrusd" in results else 0
    for label, each in results.items():
        rates = [one["rate"] for one in each]
        p99 = f"{median(each, 'p99'):,.1f} ms" if "p99" in each[0] else "–"
        times = "–" if label == "walrusd" or not own else f"{own / statistics.median(rates):.2f} times the rate"
        lines.append(f"| {label} | {statistics.median(rates):,.0f} ({min(rates):,.0f} – {max(rates):,.0f}) | {p99} | "
                     f"{median(each, 'memory'):,.0f} MiB | {times} |")
    return "\n".join(lines) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench kafka")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=3, help="of everything (3)")
    parser.add_argument("--records", type=int, default=2_000_000, help="written in each round (2000000)")
    parser.add_argument("--only", type=lambda text: text.split(","), help=f"rows: {', '.join(row.name for row in ROWS)}")
    chosen = parser.parse_args()
    programs = {pathlib.Path(path).name: path for path in chosen.programs}
    if busy():
        print("the machine is busy: the figures will not be its own", file=sys.stderr)
    print(f"Measured on {machine(ROOT)} Apache Kafka {VERSION}. {chosen.rounds} rounds of {chosen.records:,} records, "
          f"all servers in turn in each; figures are medians.\n")
    try:
        jars = fetch_jars(pathlib.Path(chosen.directory) / "kafka-jars", LIBRARIES)
        tools = fetch_jars(pathlib.Path(chosen.directory) / "kafka-tools-jars", [TOOLS, LIBRARIES[-1]])
    except Trouble as trouble:
        sys.exit(f"not measured: {trouble}")
    client = Client(programs["kafka-load"], tools)
    with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-kafka-") as folder:
        servers: dict[str, Callable[[], Server]] = {
            "walrusd": lambda: WalrusForKafka(folder, programs),
            "Kafka, synced": lambda: ApacheKafka(folder, jars, synced=True),
            "Kafka, not synced": lambda: ApacheKafka(folder, jars),
        }
        for row in ROWS:
            if chosen.only and row.name not in chosen.only:
                continue
            results: dict[str, list[dict[str, float]]] = {}
            for number in range(chosen.rounds):
                for label, make in servers.items():
                    print(f"{row.name}, round {number + 1} of {chosen.rounds}: {label}", file=sys.stderr)
                    try:
                        with make() as server:
                            results.setdefault(label, []).append(measure(client, server, row, chosen.records))
                    except Trouble as trouble:
                        print(f"  left out: {trouble}", file=sys.stderr)
            print(table(row.title, {label: each for label, each in results.items() if each}), flush=True)


if __name__ == "__main__":
    main()
