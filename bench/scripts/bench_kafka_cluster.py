"""The rows of `./dev bench kafka` with Kafka's Java client: 12 partitions, a replica on every node, acks=all, records of 1 KiB."""
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Sequence

from bench_raw_reader import read_topic
from launch.clusters import kafka_nodes, kafka_port, proc_sum, processor_seconds, walrus_nodes
from launch.servers import Programs, Server, Trouble
from measuring import Panel, draw

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "bench/kafka/Load.java"
NODES = {"three-nodes": 3, "java-consume": 1}  # by the name for --only
RATES = (2_000, 20_000)
RAW_READS = "reads by a client that only counts records"
RAW_PASSES = 5
PERCENTILES = ("p50", "p90", "p99", "p99.9")
COLUMNS = {"p50": "p50, ms", "p99": "p99, ms", "p99.9": "p99.9, ms", "processor": "processor, s/GB",
           "client": "the client's, s/GB", "written": "bytes written for each stored", "memory": "peak memory, MiB"}

Figures = dict[str, float]
Results = dict[str, dict[str, list[Figures]]]  # by workload and server


class JavaClient:
    def __init__(self, jars: pathlib.Path) -> None:
        self.process = subprocess.Popen(["java", "-Xms512m", "-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                                         "-cp", f"{jars}/*", str(SOURCE)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()

    def run(self, nodes: Sequence[Server], command: str, topic: str, *numbers: int) -> Figures:
        assert self.process.stdin and self.process.stdout
        processor, written = processor_seconds(nodes), proc_sum(nodes, "io", "write_bytes")
        client = processor_seconds([self.process])
        print(command, f"127.0.0.1:{kafka_port(nodes)}", topic, *numbers, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            raise Trouble(f"the Java client has failed at `{command}`")
        figures: Figures = json.loads(line)
        if command in ("produce", "consume"):
            figures["processor"] = (processor_seconds(nodes) - processor) / (numbers[0] * 1024 / 1e9)
            figures["client"] = (processor_seconds([self.process]) - client) / (numbers[0] * 1024 / 1e9)
        if command == "produce":
            figures["written"] = (proc_sum(nodes, "io", "write_bytes") - written) / (numbers[0] * 1024 * len(nodes))
            os.sync()  # what Kafka has left in the page cache must not slow the next measurement down
        return figures | {"memory": proc_sum(nodes, "status", "VmHWM") / 1024}


def raw_reads(nodes: Sequence[Server], topic: str) -> Figures:
    """The Java client's work for each record takes a core, and hides what the servers can do."""
    processor, client = processor_seconds(nodes), time.process_time()
    records, seconds = read_topic(kafka_port(nodes), topic, RAW_PASSES)
    gigabytes = records * 1024 / 1e9
    return {"rate": records / seconds, "processor": (processor_seconds(nodes) - processor) / gigabytes,
            "client": (time.process_time() - client) / gigabytes, "memory": proc_sum(nodes, "status", "VmHWM") / 1024}


def paced_title(rate: int) -> str:
    return f"writes at {rate:,} records/s"


def one_round(client: JavaClient, nodes: Sequence[Server], topic: str, records: int) -> dict[str, Figures]:
    client.run(nodes, "create", topic, len(nodes))
    workloads = {"writes, batches of 16 KB": ("produce", [records, 16_384]), "first read": ("consume", [records]),
                 "second read": ("consume", [records])}
    if len(nodes) > 1:
        workloads |= {"writes, batches of 1 MB": ("produce", [records, 1_000_000]),
                      "round trips from producer to consumer": ("round-trips", [records // 100]),
                      **{paced_title(rate): ("paced", [rate * records // 100_000, rate]) for rate in RATES},
                      "offset commits, one group": ("commit", [records // 1000, 1]),
                      "offset commits, 64 groups": ("commit", [records // 2000, 64])}
    results = {}
    for title, (command, numbers) in workloads.items():
        results[title] = client.run(nodes, command, topic, *numbers)
        if title == "second read":
            results[RAW_READS] = raw_reads(nodes, topic)
    return results


def median(rounds: list[Figures], name: str) -> float:
    return statistics.median(each[name] for each in rounds)


def print_table(results: Results) -> None:
    print(f"| workload | server | a second (least – most) | {' | '.join(COLUMNS.values())} |\n{'|---' * (3 + len(COLUMNS))}|")
    for title, servers in results.items():
        for label, rounds in servers.items():
            rates = [each["rate"] for each in rounds]
            cells = [f"{median(rounds, name):,.2f}" if name in rounds[0] else "–" for name in COLUMNS]
            print(f"| {title} | {label} | {median(rounds, 'rate'):,.0f} ({min(rates):,.0f} – {max(rates):,.0f}) | {' | '.join(cells)} |")
    print(flush=True)


def latency_panel(title: str, results: Results) -> Panel:
    return {"title": title, "x": {"label": "percentile", "ticks": list(enumerate(PERCENTILES))},
            "y": {"label": "latency", "log": True, "unit": "ns"},
            "series": [{"name": label, "points": [(x, median(rounds, name) * 1e6) for x, name in enumerate(PERCENTILES)]}
                       for label, rounds in results[title].items()]}


def compare(name: str, folder: str, programs: Programs, jars: pathlib.Path, against: pathlib.Path | None, rounds: int,
            records: int) -> None:
    """Both clusters run all the time and take turns. Two more rounds come first, in which Java compiles Kafka's code."""
    count = NODES[name]
    results: Results = {}
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(contextlib.closing(JavaClient(jars)))
        clusters: dict[str, Sequence[Server]] = {"walrusd": stack.enter_context(walrus_nodes(folder, programs, count))}
        if against:
            clusters["the other walrusd"] = stack.enter_context(walrus_nodes(folder, {"walrusd": str(against.resolve())}, count))
        else:
            clusters["Kafka, not synced"] = stack.enter_context(kafka_nodes(folder, jars, count))
        for number in range(-1, rounds + 1):
            for label, nodes in clusters.items():
                print(f"{name}, {f'round {number} of {rounds}' if number > 0 else 'warm-up'}: {label}", file=sys.stderr)
                for title, figures in one_round(client, nodes, f"round{number}", records).items():
                    if number > 0:
                        results.setdefault(title, {}).setdefault(label, []).append(figures)
    print(f"### {name}: Kafka's Java client, 12 partitions, {records:,} records of 1 KiB\n")
    print_table(results)
    if count > 1:
        draw(programs, pathlib.Path(folder).parent / "plots/three-nodes.svg", "Three nodes, Kafka's Java client, acks=all",
             [latency_panel(title, results) for title in (paced_title(RATES[-1]), "round trips from producer to consumer")])
