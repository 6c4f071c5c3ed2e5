#!/usr/bin/env python3
"""walrusd beside a real Apache Kafka, with the same client for both, round by round.

Called by `./dev bench kafka`. Prints tables in Markdown. It needs Java, Maven and librdkafka-dev; Kafka's jars come by name
into the build directory. Each server is one node, except in the rows three-nodes, streams, background and volumes. All
keep their data on the same disk, except in the rows volume and volumes, which emulate cloud volumes and need root. The rows
from transactions on use franz-go or the Java client; franz-go needs Go.
"""
import argparse
import functools
import json
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any, NamedTuple

from apache_kafka import LIBRARIES, VERSION, ApacheKafka, fetch_jars
from bench_background import measure_background
from bench_cleaning import cleaning
from bench_kafka_cluster import NODES, compare
from bench_kafka_streams import CONDITIONS, compare_streams
from bench_kafka_volumes import VOLUMES, compare_on_volumes
from launch.clusters import processor_seconds
from launch.servers import Programs, Server, Trouble, Walrus, free_ports
from measuring import busy, machine
from steady_state import fill_page_cache, rest, warm_up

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

# The arguments of franz-load, by the title of the table.
TRANSACTIONS = {f"transactions of one record, protocol {protocol}, {who}": [f"-producers={count}", f"-v1={protocol == 'v1'}"]
                for protocol in ("v2", "v1") for count, who in ((64, "64 producers"), (1, "one producer"))}
CLUSTER_NAMES = [*NODES, *CONDITIONS, "background", *VOLUMES]
NAMES = [*(row.name for row in ROWS), "transactions", "cleaning", *CLUSTER_NAMES]

Figures = dict[str, dict[str, float]]  # by the title of the table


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
    """The programs of bench/kafka with the same arguments for all servers, and Kafka's tool for topics."""

    def __init__(self, programs: Programs, directory: pathlib.Path) -> None:
        self.programs = programs
        self.directory = directory

    @functools.cached_property
    def jars(self) -> pathlib.Path:
        return fetch_jars(self.directory / "kafka-tools-jars", [TOOLS, LIBRARIES[-1]])

    @functools.cached_property
    def franz_load(self) -> str:
        if shutil.which("go") is None:
            raise Trouble("`go` is not installed")
        folder = shutil.copytree(ROOT / "bench/kafka/franz", self.directory / "franz-load", dirs_exist_ok=True)
        self.run("go", "-C", str(folder), "build", "-mod=mod", "-buildvcs=false")
        return f"{folder}/franz-load"

    def franz(self, server: Server, *arguments: str) -> dict[str, float]:
        rest()
        before = processor_seconds([server])
        result: dict[str, float] = json.loads(self.run(self.franz_load, f"-addr=127.0.0.1:{server.port}", *arguments))
        return result | {"memory": resident_mib(server), "processor": processor_seconds([server]) - before}

    def clean(self, server: Server, records: int, writer_seconds: float = 0) -> dict[str, float]:
        with cleaning(self.franz_load, server, records, writer_seconds) as job:
            job.await_filled()
            rest()
            before = processor_seconds([server])
            job.await_start()
            return job.await_end() | {"memory": resident_mib(server), "processor": processor_seconds([server]) - before}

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
        result: dict[str, Any] = json.loads(self.run(self.programs["kafka-load"], what, *arguments))
        return result


def resident_mib(server: Server) -> float:
    """The most memory that the server has had."""
    status = pathlib.Path(f"/proc/{server.pid}/status").read_text(encoding="utf-8")
    peak = re.search(r"VmHWM:\s+(\d+)", status)
    if peak is None:  # a process that has ended has no memory
        raise Trouble("the server has ended before its memory was read")
    return int(peak[1]) / 1024


def measure_row(client: Client, server: Server, row: Row, records: int) -> dict[str, float]:
    client.create_topic(server, row.partitions)
    if row.waits:
        records //= 20
    what, step_records = ("consume", records) if row.reads else ("produce", records // 5)
    if row.reads:
        client.load("produce", server, row, records)

    def step() -> int:
        client.load(what, server, row, step_records)
        return step_records

    warm_up([server], row.title, step)
    rest()
    before = processor_seconds([server])
    result = client.load(what, server, row, records)
    p99 = {"p99": result["latency_ns"]["p99"] / 1e6} if "latency_ns" in result else {}
    return {"rate": result["records_per_second"], "memory": resident_mib(server), "processor": processor_seconds([server]) - before} | p99


def measure(client: Client, server: Server, name: str, records: int) -> Figures:
    if name == "transactions":
        warm_up([server], name, lambda: client.franz(server, "-producers=64", "-for=4s")["rate"] * 4)
        return {title: client.franz(server, *arguments) for title, arguments in TRANSACTIONS.items()}
    if name == "cleaning":
        warm_up([server], name, lambda: client.clean(server, records // 10)["bytes"] / 1024)
        title = f"cleaning {records // 2:,} records of 1 KiB to a quarter; p99 of a writer of another topic"
        return {title: client.clean(server, records // 2, writer_seconds=3)}
    return {row.title: measure_row(client, server, row, records) for row in ROWS if row.name == name}


def median(results: list[dict[str, float]], what: str) -> float:
    return statistics.median(each[what] for each in results)


def table(title: str, unit: str, results: dict[str, list[dict[str, float]]]) -> str:
    lines = [f"### {title}", "", f"| server | {unit}/s (least – most) | p99 | memory | processor time | walrusd has |", "|---" * 6 + "|"]
    own = median(results["walrusd"], "rate") if "walrusd" in results else 0
    for label, each in results.items():
        rates = [one["rate"] for one in each]
        p99 = f"{median(each, 'p99'):,.1f} ms" if "p99" in each[0] else "–"
        if "p99 before" in each[0]:
            p99 = f"{median(each, 'p99'):,.2f} ms, before {median(each, 'p99 before'):,.2f} ms"
        times = "–" if label == "walrusd" or not own else f"{own / statistics.median(rates):.2f} times the rate"
        lines.append(f"| {label} | {statistics.median(rates):,.0f} ({min(rates):,.0f} – {max(rates):,.0f}) | {p99} | "
                     f"{median(each, 'memory'):,.0f} MiB | {median(each, 'processor'):.1f} s | {times} |")
    return "\n".join(lines) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench kafka")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=3, help="of everything (3)")
    parser.add_argument("--records", type=int, default=2_000_000, help="written in each round (2000000)")
    parser.add_argument("--only", type=lambda text: text.split(","), help=f"rows: {', '.join(NAMES)}")
    parser.add_argument("--against", type=pathlib.Path, metavar="WALRUSD", help="another build of walrusd in the place of Kafka")
    chosen = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the servers, and unmounts the volumes
    if unknown := set(chosen.only or []) - set(NAMES):
        parser.error(f"no such row: {', '.join(sorted(unknown))}")
    programs = {pathlib.Path(path).name: path for path in chosen.programs}
    if busy():
        print("the machine is busy: the figures will not be its own", file=sys.stderr)
    print(f"Measured on {machine(ROOT)} Apache Kafka {VERSION}. {chosen.rounds} rounds of {chosen.records:,} records, "
          f"all servers in turn in each; figures are medians.\n")
    try:
        jars = fetch_jars(pathlib.Path(chosen.directory) / "kafka-jars", LIBRARIES)
    except Trouble as trouble:
        sys.exit(f"not measured: {trouble}")
    client = Client(programs, pathlib.Path(chosen.directory))
    with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-kafka-") as folder, tempfile.TemporaryFile(dir=folder) as holes:
        servers: dict[str, Callable[[], Server]] = {
            "walrusd": lambda: WalrusForKafka(folder, programs),
            "Kafka, synced": lambda: ApacheKafka(folder, jars, synced=True),
            "Kafka, not synced": lambda: ApacheKafka(folder, jars),
        }
        if chosen.against:
            servers = {"walrusd": servers["walrusd"],
                       "the other walrusd": lambda: WalrusForKafka(folder, {"walrusd": str(chosen.against.resolve())})}
        for name in chosen.only or NAMES:
            fill_page_cache(holes)
            if name in CLUSTER_NAMES:
                try:
                    if name in NODES:
                        compare(name, folder, programs, jars, chosen.against, chosen.rounds, max(chosen.records // 10, 2000))
                    elif name in CONDITIONS:
                        compare_streams(name, folder, programs | {"franz-load": client.franz_load}, jars, chosen.against, chosen.rounds)
                    elif name in VOLUMES:
                        compare_on_volumes(name, folder, programs | {"franz-load": client.franz_load}, jars, chosen.against, chosen.rounds)
                    else:
                        measure_background(folder, programs | {"franz-load": client.franz_load}, chosen.rounds)
                except Trouble as trouble:
                    print(f"  left out: {trouble}", file=sys.stderr)
                continue
            results: dict[str, dict[str, list[dict[str, float]]]] = {}
            for number in range(chosen.rounds):
                for label, make in servers.items():
                    print(f"{name}, round {number + 1} of {chosen.rounds}: {label}", file=sys.stderr)
                    fill_page_cache(holes)
                    try:
                        with make() as server:
                            for title, figures in measure(client, server, name, chosen.records).items():
                                results.setdefault(title, {}).setdefault(label, []).append(figures)
                    except Trouble as trouble:
                        print(f"  left out: {trouble}", file=sys.stderr)
            for title, of_servers in results.items():
                print(table(title, {"transactions": "transactions", "cleaning": "MB"}.get(name, "records"), of_servers), flush=True)


if __name__ == "__main__":
    main()
