"""The rows of `./dev bench kafka` in which each node has an emulated gp3 volume. The client is franz-go, and records have 1 KiB."""
import contextlib
import os
import pathlib
import shutil
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Generator, Sequence

from bench_background import command
from bench_cleaning import cleaning
from bench_kafka_streams import Cluster, Figures
from launch.clusters import WalrusNode, kafka_nodes, walrus_nodes
from launch.servers import Programs, Server, until
from launch.volume import Volume, emulated_volume
from steady_state import rest

VOLUMES = {"volume": 1, "volumes": 3}  # the nodes, by the name for --only
RECORD_BYTES = 1024
WARM_UP_SECONDS = 8  # in which each partition of a wide topic gets its files
FULL_SPEED_SECONDS = 15
WIDE_SECONDS = 60  # walrusd syncs all of the 1,000 segments once in that time
PACED_SECONDS = 8
FORGETTING_SECONDS = 6  # of writes, after which walrusd no longer takes a volume that had no limits for a fast disk
COLD_RECORDS = 400_000
PROBE = ["-write=200", "-linger=0"]
COLUMNS = {"MB/s": "MB/s", "p99": "another writer's p99, ms", "written": "written a byte", "read": "read a byte",
           "operations": "operations a MB", "busy": "% of the bandwidth"}


class Meter:
    """What the volumes do from now on; figures are the mean over them."""

    def __init__(self, volumes: Sequence[Volume]) -> None:
        self.volumes, self.before, self.began = volumes, [volume.counts() for volume in volumes], time.monotonic()

    def figures(self, payload_bytes: float) -> Figures:
        after = [volume.counts() for volume in self.volumes]
        seconds = time.monotonic() - self.began
        read, written, operations = (statistics.mean(new[i] - old[i] for new, old in zip(after, self.before)) for i in range(3))
        return {"MB/s": payload_bytes / 1e6 / seconds, "written": written / payload_bytes, "read": read / payload_bytes,
                "operations": operations / payload_bytes * 1e6, "busy": 100 * (read + written) / seconds / 125e6}


class Loads:
    """Each method is a row of the table. Data is prepared while the volumes have no limits."""

    def __init__(self, program: str, nodes: Sequence[Server], volumes: Sequence[Volume]) -> None:
        self.nodes, self.volumes, self.cluster = nodes, volumes, Cluster(program, nodes)
        self.bulk, self.probe = self.cluster.create("bulk", 12), [self.cluster.create("probe", 1), *PROBE]

    @contextlib.contextmanager
    def preparing(self, running: Cluster | None = None) -> Generator[None]:
        with contextlib.ExitStack() as stack:
            for volume in self.volumes:
                stack.enter_context(volume.unlimited())
            yield
            for volume in self.volumes:
                volume.drop_cache()
        (running or self.cluster).run([self.bulk, *PROBE], during=lambda: time.sleep(FORGETTING_SECONDS))
        rest()

    def run(self, clients: Sequence[Sequence[str]], work: Callable[[], float | None]) -> Figures:
        """Counts while `work` runs. It returns the load's bytes, or nothing if those are the first client's records."""
        measured: list[Figures] = []
        payload: list[float | None] = []

        def metered() -> None:
            meter = Meter(self.volumes)
            payload.append(work())
            measured.append(meter.figures(1))

        results = self.cluster.run(*clients, self.probe, during=metered)
        size = payload[0] or results[0]["records"] * RECORD_BYTES
        per_byte = {name: measured[0][name] / size for name in ("written", "read", "operations")}
        return measured[0] | per_byte | {"MB/s": measured[0]["MB/s"] * size, "p99": results[-1]["p99"]}

    def alone(self) -> Figures:
        return {"p99": self.cluster.run(self.probe)[0]["p99"]}

    def full_speed(self, count: int) -> Figures:
        """The time includes the write-back of what the page cache has when the writers stop."""
        rest()
        meter = Meter(self.volumes)
        writers = self.cluster.run(*count * [[self.bulk, "-write=0"]], during=lambda: time.sleep(FULL_SPEED_SECONDS))
        os.sync()
        return meter.figures(sum(each["records"] for each in writers) * RECORD_BYTES)

    def wide(self, partitions: int, records_per_second: int) -> Figures:
        with self.preparing():
            topic = self.cluster.create(f"wide{partitions}", partitions)
            self.cluster.run([topic, "-write=0"], during=lambda: time.sleep(WARM_UP_SECONDS))
        return self.run([[topic, f"-write={records_per_second}"]], lambda: time.sleep(WIDE_SECONDS))

    def lagging(self) -> Figures:
        rest()
        return self.run([[self.bulk, "-write=20000"], [self.bulk, "-read=0", "-poll-pause=500ms"]], lambda: time.sleep(PACED_SECONDS))

    def backlog(self) -> Figures:
        with self.preparing():
            pass

        def read() -> float:
            reader, = self.cluster.run([self.bulk, f"-read={COLD_RECORDS}"], finite=1)
            return reader["records"] * RECORD_BYTES / len(self.nodes)
        return self.run([], read)

    def cleaning(self) -> Figures:
        with cleaning(self.cluster.command[0], self.nodes[0], COLD_RECORDS) as job:
            with self.preparing():
                job.await_filled()
                if isinstance(self.nodes[0], WalrusNode):
                    command(self.nodes[0], "CHECKPOINT")  # compaction would begin with one, and upload all topics
            job.await_start()
            meter = Meter(self.volumes)
            p99 = job.await_end()["p99"]
            return meter.figures(COLD_RECORDS * RECORD_BYTES) | {"p99": p99}

    def uploads(self, node: WalrusNode) -> Figures:
        with self.preparing():
            command(node, "CHECKPOINT")
            self.cluster.run([self.bulk, "-write=0"])
        before = node.counter("walrus_bucket_uploaded_bytes_total")

        def upload() -> float:
            command(node, "CHECKPOINT")
            return node.counter("walrus_bucket_uploaded_bytes_total") - before
        return self.run([], upload)

    def repair(self, node: WalrusNode) -> Figures:
        """Counts the volume of a node that comes back empty."""
        node.end_process(hard=True)
        shutil.rmtree(pathlib.Path(node.folder, "data"))
        others = Cluster(self.cluster.command[0], self.nodes[:-1])
        with self.preparing(others):
            others.run([self.bulk, "-write=100"])  # seals the node's open segments
        node.start()
        self.volumes = self.volumes[-1:]

        def copy() -> float:
            until(node.has_caught_up, "the node has caught up", 600)
            until(lambda: not node.metrics()["partitions_short_of_copies"], "all replicas are whole", 600)
            return node.counter("walrus_repair_copied_bytes_total")
        return self.run([], copy)

    def all(self) -> dict[str, Figures]:
        with self.preparing():
            self.cluster.warm_up("writes", [self.bulk, "-write=20000"], self.probe)
        rows = {"the other writer alone": self.alone(), "one writer at full speed, batches of 16 KB": self.full_speed(1),
                "two writers at full speed, batches of 16 KB": self.full_speed(2),
                "a reader half a second behind 20 MB/s": self.lagging(), "a backlog, cold": self.backlog()}
        last = self.nodes[-1]
        if len(self.nodes) == 1:
            rows["cleaning to a quarter, cold"] = self.cleaning()
            if isinstance(last, WalrusNode):
                rows["uploads, cold"] = self.uploads(last)
            rows["1,000 partitions at 10 MB/s"] = self.wide(1000, 10_000)
            if isinstance(last, WalrusNode):
                rows["4,000 partitions with a record each 10 s"] = self.wide(4000, 400)
        elif isinstance(last, WalrusNode):
            rows["repair of an empty node"] = self.repair(last)
        return rows


def one_round(folder: str, programs: Programs, count: int, jars: pathlib.Path | None) -> dict[str, Figures]:
    """With `jars` the nodes are Kafka's."""
    with contextlib.ExitStack() as stack:
        volumes = [stack.enter_context(emulated_volume(programs["emulated-volume"], folder)) for _ in range(count)]
        parents = [str(volume.path) for volume in volumes]
        bucket = stack.enter_context(tempfile.TemporaryDirectory(dir=folder))
        # The scrub begins at a random time, and its reads would count for whichever row runs then.
        flags = ["--monitor-check-ms", "500", "--scrub-interval-s", "0"]
        flags += ["--bucket", bucket, "--backup-interval-s", "86400"] if count == 1 else []
        nodes: Sequence[Server]
        if jars:
            nodes = stack.enter_context(kafka_nodes(parents, jars, count))
        else:
            nodes = stack.enter_context(walrus_nodes(parents, programs, count, flags))
        rows = Loads(programs["franz-load"], nodes, volumes).all()
    return rows


def compare_on_volumes(name: str, folder: str, programs: Programs, jars: pathlib.Path, against: pathlib.Path | None, rounds: int) -> None:
    """One cluster runs at a time, on new volumes."""
    servers: dict[str, tuple[Programs, pathlib.Path | None]] = {"walrusd": (programs, None)}
    if against:
        servers["the other walrusd"] = (programs | {"walrusd": str(against.resolve())}, None)
    else:
        servers["Kafka, not synced"] = (programs, jars)
    results: dict[str, dict[str, list[Figures]]] = {}
    for number in range(rounds):
        for label, (its_programs, its_jars) in servers.items():
            print(f"{name}, round {number + 1} of {rounds}: {label}", file=sys.stderr)
            for title, figures in one_round(folder, its_programs, VOLUMES[name], its_jars).items():
                results.setdefault(title, {}).setdefault(label, []).append(figures)
    print(f"### {name}: each of {VOLUMES[name]} on an emulated volume of 125 MB/s, 3,000 operations a second and 1 ms\n")
    print(f"| workload | server | {' | '.join(COLUMNS.values())} |\n{'|---' * (2 + len(COLUMNS))}|")
    for title, of_servers in results.items():
        for label, each in of_servers.items():
            cells = [f"{statistics.median(one[column] for one in each):,.2f}" if column in each[0] else "–" for column in COLUMNS]
            print(f"| {title} | {label} | {' | '.join(cells)} |")
    print(flush=True)
