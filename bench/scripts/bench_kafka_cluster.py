"""The rows of `./dev bench kafka` with Kafka's Java client: 12 partitions, a replica on every node, acks=all, records of 1 KiB."""
import contextlib
import functools
import json
import pathlib
import ssl
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from typing import NamedTuple

from bench_raw_reader import read_topic
from launch.clusters import configure_kafka_nodes, kafka_port, proc_sum, processor_seconds, running, walrus_nodes
from launch.servers import Programs, Server, Trouble
from measuring import Panel, draw
from steady_state import rest, warm_up

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "bench/kafka/Load.java"
NODES = {"three-nodes": 3, "one-node": 1}  # by the name for --only
RATES = (2_000, 20_000)
RAW_READS = "reads by a client that only counts records"
RAW_PASSES = 10
ROUND_TRIPS = "round trips from producer to consumer"
PERCENTILES = ("p50", "p90", "p99", "p99.9")
COLUMNS = {"p50": "p50, ms", "p99": "p99, ms", "p99.9": "p99.9, ms", "processor": "processor, s/GB",
           "client": "the client's, s/GB", "written": "bytes written for each stored", "read": "from the disk for each read",
           "memory": "peak memory, MiB"}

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
        return figures | {"memory": proc_sum(nodes, "status", "VmHWM") / 1024}


class Contender(NamedTuple):
    nodes: Sequence[Server]
    tls_port: int  # 0: none
    is_synced_kafka: bool = False  # its topics have flush.messages=1


class Round:
    """The workloads on one new topic. Each is a function that returns its figures."""

    def __init__(self, client: JavaClient, contender: Contender, tls: ssl.SSLContext, topic: str, records: int) -> None:
        self.client, self.contender, self.nodes, self.topic = client, contender, contender.nodes, topic
        client.run(self.nodes, "create", topic, len(self.nodes), int(contender.is_synced_kafka))
        small_batches = {"writes, batches of 16 KB": self.java("produce", records, 16_384)}
        reads = {"reads by the Java client": self.java("consume", records), RAW_READS: lambda: self.raw_reads(kafka_port(self.nodes))}
        if contender.tls_port:
            reads[f"{RAW_READS}, with TLS"] = lambda: self.raw_reads(contender.tls_port, tls)
        other_writes = {"writes, batches of 1 MB": self.java("produce", records, 1_000_000),
                        ROUND_TRIPS: self.java("round-trips", records // 100),
                        **{paced_title(rate): self.java("paced", rate * records // 100_000, rate) for rate in RATES}}
        commits = {"offset commits, 64 groups": self.java("commit", records // 2000, 64)}
        # A topic's flush.messages changes neither reads nor commits.
        self.workloads = small_batches | (other_writes if contender.is_synced_kafka else reads | other_writes | commits)

    def java(self, command: str, *numbers: int) -> Callable[[], Figures]:
        return lambda: self.client.run(self.nodes, command, self.topic, *numbers)

    def raw_reads(self, port: int, tls: ssl.SSLContext | None = None) -> Figures:
        """The Java client's work for each record takes a core, and hides what the servers can do."""
        processor, client, read = processor_seconds(self.nodes), time.process_time(), proc_sum(self.nodes, "io", "read_bytes")
        records, seconds = read_topic(port, self.topic, RAW_PASSES, tls)
        gigabytes = records * 1024 / 1e9
        return {"records": records, "rate": records / seconds, "processor": (processor_seconds(self.nodes) - processor) / gigabytes,
                "client": (time.process_time() - client) / gigabytes, "memory": proc_sum(self.nodes, "status", "VmHWM") / 1024,
                "read": (proc_sum(self.nodes, "io", "read_bytes") - read) / 1e9 / gigabytes}

    def warm_up(self) -> None:
        """The first workload fills the topic for the reads. It is warmed up last, or they would have to read all of that."""
        def records_of(title: str) -> float:
            return self.workloads[title]()["records"]

        first, *others = self.workloads
        records_of(first)
        for title in (*others, first):
            warm_up(self.nodes, title, functools.partial(records_of, title))

    def measure(self) -> Iterator[tuple[str, Figures]]:
        for title, workload in self.workloads.items():
            rest()
            yield title, workload()


def paced_title(rate: int) -> str:
    return f"writes at {rate:,} records/s"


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


def make_certificate(folder: str) -> pathlib.Path:
    """One file with a key and its certificate for 127.0.0.1."""
    file = pathlib.Path(folder, "node.pem")
    file.write_bytes(subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                                     "-subj", "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "-"],
                                    capture_output=True, check=True).stdout)
    return file


@contextlib.contextmanager
def contenders(folder: str, programs: Programs, jars: pathlib.Path, against: pathlib.Path | None, count: int,
               certificate: pathlib.Path) -> Generator[dict[str, Contender]]:
    """Single nodes also take clients with TLS."""
    with contextlib.ExitStack() as stack:
        def walrus(its_programs: Programs) -> Contender:
            flags = ["--tls-cert", str(certificate), "--tls-key", str(certificate), "--tls-clients", "optional"] if count == 1 else []
            nodes = stack.enter_context(walrus_nodes(folder, its_programs, count, flags))
            return Contender(nodes, kafka_port(nodes) if flags else 0)

        if against:
            yield {"walrusd": walrus(programs), "the other walrusd": walrus({"walrusd": str(against.resolve())})}
            return
        brokers = configure_kafka_nodes(folder, jars, count)
        kafka = Contender(brokers, brokers[0].add_tls_listener(certificate) if count == 1 else 0)
        stack.enter_context(running(brokers))
        yield {"walrusd": walrus(programs), "Kafka, not synced": kafka, "Kafka, synced": kafka._replace(is_synced_kafka=True)}


def compare(name: str, folder: str, programs: Programs, jars: pathlib.Path, against: pathlib.Path | None, rounds: int,
            records: int) -> None:
    """All servers run all the time and take turns."""
    count, certificate = NODES[name], make_certificate(folder)
    tls = ssl.create_default_context(cafile=certificate)
    results: Results = {}
    with contextlib.closing(JavaClient(jars)) as client, contenders(folder, programs, jars, against, count, certificate) as servers:
        for label, contender in servers.items():
            if not contender.is_synced_kafka:  # those are the same brokers
                print(f"{name}, warm-up: {label}", file=sys.stderr)
                Round(client, contender, tls, "warm-up", records).warm_up()
        for number in range(1, rounds + 1):
            for index, (label, contender) in enumerate(servers.items()):
                print(f"{name}, round {number} of {rounds}: {label}", file=sys.stderr)
                for title, figures in Round(client, contender, tls, f"round{number}-{index}", records).measure():
                    results.setdefault(title, {}).setdefault(label, []).append(figures)
    print(f"### {name}: Kafka's Java client, 12 partitions, {records:,} records of 1 KiB\n")
    print_table(results)
    if count > 1:
        draw(programs, pathlib.Path(folder).parent / "plots/three-nodes.svg", "Three nodes, Kafka's Java client, acks=all",
             [latency_panel(title, results) for title in (paced_title(RATES[-1]), ROUND_TRIPS)])
