"""The rows of `./dev bench kafka` with keyed records of 1 KiB: three nodes, acks=all, and each client of franz-go in its own process."""
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Sequence

from bench_conditions import DISK_CAP, capped_disk, disk_of, relay
from launch.clusters import kafka_nodes, kafka_port, proc_sum, processor_seconds, walrus_nodes
from launch.servers import Programs, Server, Trouble
from steady_state import machine_seconds, rest, warm_up

# By the name for --only.
CONDITIONS = {"streams": "on one machine", "streams-delayed": "with 1 ms between the nodes",
              "streams-capped": f"with each node's disk capped at {DISK_CAP // 10**6} MB/s"}
SECONDS = 4
SMALL = "10,000 records/s over 100 partitions, and a reader"
FULL = "two writers at full speed, 12 partitions, and a reader"
ALONE = "2,000 records/s, alone"
BESIDE = "2,000 records/s, beside the next row"
BACKLOG = "four readers drain a backlog"

Figures = dict[str, float]


class Cluster:
    def __init__(self, program: str, nodes: Sequence[Server]) -> None:
        self.command, self.nodes = [program, f"-addr=127.0.0.1:{kafka_port(nodes)}"], nodes
        self.topics: set[str] = set()

    def create(self, topic: str, partitions: int) -> str:
        """Reuses a topic that exists: idle partitions of earlier rounds would cost Kafka's followers time in each Fetch."""
        command = [*self.command, f"-topic={topic}", f"-create={partitions}", f"-replicas={len(self.nodes)}"]
        if topic not in self.topics and subprocess.run(command, stdout=subprocess.DEVNULL, check=False).returncode != 0:
            raise Trouble(f"the topic {topic} was not created")
        self.topics.add(topic)
        return f"-topic={topic}"

    def used(self) -> list[float]:
        disk = [proc_sum(self.nodes, "io", name) / len(self.nodes) for name in ("read_bytes", "write_bytes")]
        try:
            disk_busy = int(pathlib.Path(f"/sys/dev/block/{disk_of(self.nodes[0].folder)}/stat").read_bytes().split()[9]) / 1000
        except OSError:  # the file system has no single disk
            disk_busy = 0
        return [time.monotonic(), processor_seconds(self.nodes), *machine_seconds(), *disk, disk_busy]

    def run(self, *clients: Sequence[str], finite: int = 0, during: Callable[[], object] | None = None) -> list[Figures]:
        """All begin together. They are stopped when the first `finite` of them have ended, or `during`, or else after SECONDS."""
        with contextlib.ExitStack() as stack:
            # Readers of a backlog would take the cores from the writer's client, which is usually on another machine.
            idle = ["chrt", "--idle", "0"]
            commands = [[*(idle if number < finite else []), *self.command, *each] for number, each in enumerate(clients)]
            started = [stack.enter_context(subprocess.Popen(each, text=True, bufsize=1, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
                       for each in commands]
            pipes = [(each.stdin, each.stdout) for each in started if each.stdin and each.stdout]
            if any(output.readline() != "ready\n" for _, output in pipes):
                raise Trouble("a client has not connected")
            before = self.used()
            for control, _ in pipes:
                control.write("\n")
            lines = [output.readline() for _, output in pipes[:finite]]
            if during:
                during()
            elif not finite:
                time.sleep(SECONDS)
            seconds, servers, busy, _, total, read, written, disk_busy = (new - old for new, old in zip(self.used(), before))
            for control, _ in pipes:
                control.close()
            lines += [output.readline() for _, output in pipes[finite:]]
        if not all(lines):
            raise Trouble("a client has failed")
        common = {"cores": servers / seconds, "busy": busy / total, "disk": max(read, written) / seconds,
                  "disk busy": disk_busy / seconds}
        return [each | common | {"rate": each["records"] / each["seconds"]} for each in map(json.loads, lines)]

    def run_from_rest(self, *clients: Sequence[str], finite: int = 0, during: Callable[[], object] | None = None) -> list[Figures]:
        rest()
        return self.run(*clients, finite=finite, during=during)

    def warm_up(self, what: str, *clients: Sequence[str]) -> None:
        warm_up(self.nodes, what, lambda: sum(each["records"] for each in self.run(*clients)))


def together(clients: list[Figures]) -> Figures:
    return max(clients, key=lambda each: each.get("p99", 0)) | {"rate": sum(each["rate"] for each in clients)}


def small_batches(cluster: Cluster) -> list[list[str]]:
    wide = cluster.create("wide", 100)
    return [[wide, "-write=10000"], [wide, "-read=0"]]


def full_speed(topic: str) -> list[list[str]]:
    return [[topic, "-write=0"], [topic, "-write=0"], [topic, "-read=0"]]


def one_round(cluster: Cluster, name: str) -> dict[str, Figures]:
    full, other = cluster.create(name, 12), cluster.create("other", 12)
    small, _ = cluster.run_from_rest(*small_batches(cluster))
    writers = cluster.run_from_rest(*full_speed(full))[:2]
    alone, = cluster.run_from_rest([other, "-write=2000"])
    backlog = int(sum(each["records"] for each in writers))
    *readers, beside = cluster.run_from_rest(*4 * [[full, f"-read={backlog}"]], [other, "-write=2000"], finite=4)
    return {SMALL: small, FULL: together(writers), ALONE: alone, BESIDE: beside, BACKLOG: together(readers)}


def limit_of(title: str, median: Figures, capped: bool) -> str:
    if title in (SMALL, ALONE, BESIDE) and median["rate"] > 0.97 * (10_000 if title == SMALL else 2_000):
        return "the given rate"
    if capped and median["disk"] > 0.85 * DISK_CAP:
        return "the disk's cap"
    if median["busy"] > 0.85:
        return "processor, mostly the " + ("servers'" if median["cores"] > median["busy"] * (os.cpu_count() or 1) / 2 else "clients'")
    if median["disk busy"] > 0.85:
        return f"the disk, at {3 * median['disk'] / 1e6:.0f} MB/s for all nodes"
    return "waits for responses"


def print_table(name: str, results: dict[str, dict[str, list[Figures]]]) -> None:
    print(f"### {name}: three nodes {CONDITIONS[name]}; franz-go, keyed records of 1 KiB, batches of up to 16 KB, a linger of 10 ms\n")
    print("| workload | server | records/s (least – most) | p50, ms | p99, ms | servers' cores | machine busy | limited by |")
    print("|---" * 8 + "|")
    for title, servers in results.items():
        for label, rounds in servers.items():
            median = {figure: statistics.median(each[figure] for each in rounds) for figure in rounds[0]}
            rates = [each["rate"] for each in rounds]
            latency = " | ".join(f"{median[figure]:,.1f}" if figure in median else "–" for figure in ("p50", "p99"))
            print(f"| {title} | {label} | {median['rate']:,.0f} ({min(rates):,.0f} – {max(rates):,.0f}) | {latency} | "
                  f"{median['cores']:.2f} | {100 * median['busy']:.0f} % | {limit_of(title, median, name == 'streams-capped')} |")
    print(flush=True)


def compare_streams(name: str, folder: str, programs: Programs, jars: pathlib.Path, against: pathlib.Path | None, rounds: int) -> None:
    """Both clusters run all the time and take turns."""
    results: dict[str, dict[str, list[Figures]]] = {}
    with contextlib.ExitStack() as stack:
        def delay(routes: dict[int, int]) -> None:
            stack.enter_context(relay(programs["franz-load"], routes))

        through = delay if name == "streams-delayed" else None
        clusters: dict[str, Sequence[Server]] = {"walrusd": stack.enter_context(walrus_nodes(folder, programs, 3, relay=through))}
        if against:
            clusters["the other walrusd"] = stack.enter_context(walrus_nodes(folder, {"walrusd": str(against.resolve())}, 3, relay=through))
        else:
            clusters["Kafka, not synced"] = stack.enter_context(kafka_nodes(folder, jars, 3, through))
        for node in (node for nodes in clusters.values() for node in nodes if name == "streams-capped"):
            stack.enter_context(capped_disk(node))
        measured = {label: Cluster(programs["franz-load"], nodes) for label, nodes in clusters.items()}
        for label, cluster in measured.items():
            print(f"{name}, warm-up: {label}", file=sys.stderr)
            cluster.warm_up(SMALL, *small_batches(cluster))
            cluster.warm_up(FULL, *full_speed(cluster.create("warm-up", 12)))
        for number in range(1, rounds + 1):
            for label, cluster in measured.items():
                print(f"{name}, round {number} of {rounds}: {label}", file=sys.stderr)
                for title, figures in one_round(cluster, f"round{number}").items():
                    results.setdefault(title, {}).setdefault(label, []).append(figures)
    print_table(name, results)
