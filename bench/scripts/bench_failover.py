#!/usr/bin/env python3
"""How long Kafka's producers wait when one of three nodes is lost, on walrusd and on Apache Kafka.

Called by `./dev failover`; docs/internals/benchmarks.md has the method. Prints tables in Markdown.
"""
import argparse
import contextlib
import itertools
import json
import math
import os
import pathlib
import signal
import sys
import tempfile
import time
from collections.abc import Sequence

from apache_kafka import LIBRARIES, VERSION, fetch_jars
from bench_failover_clients import Clients, Writer
from bench_kafka_volumes import FORGETTING_SECONDS, RECORD_BYTES
from launch.clusters import WalrusNode, kafka_nodes, kafka_port, walrus_nodes
from launch.servers import Server, Trouble, ask, until
from launch.volume import emulated_volume
from measuring import busy, machine

ROOT = pathlib.Path(__file__).resolve().parents[2]
NODES = 3
SYSTEMS = {"walrus": "walrusd", "kafka": "Kafka, not synced"}
SIGNALS = {"kill": "kill -9", "term": "SIGTERM"}
CALM_SECONDS = 3  # that are measured before the signal, and after all replicas are whole again
WRITER_COLUMNS = ("client", "longest pause before, s", "at the failover, s", "at the return, s", "delivered", "failed", "lost",
                  "stored twice", "out of order")
NODE_COLUMNS = ("in open segments, MB", "partitions that the node led", "the survivors read, MB", "the node missed, MB", "it read, MB",
                "of that at its start, MB", "read for each missed byte", "the same without the start", "until all replicas are whole, s")
EXERCISES = """With --how, --trials, --nodes, --writers, --segment-entries, --away, --folder or --verbose, walrus-failover runs instead:
many short trials and more kinds of faults, with Walrus's own client. See ./dev failover --how all --help."""

Row = list[str]


class Trial:
    """One loss of a node. Each needs a new cluster, since a failover seals walrusd's open segments."""

    def __init__(self, stack: contextlib.ExitStack, folder: str, system: str, clients: Clients, chosen: argparse.Namespace) -> None:
        self.chosen, self.began = chosen, time.monotonic()
        self.volumes = [stack.enter_context(emulated_volume(chosen.emulator, folder)) for _ in range(NODES)]
        parents = [str(volume.path) for volume in self.volumes]
        self.nodes: Sequence[Server]
        with contextlib.ExitStack() as preparing:
            for volume in self.volumes:
                preparing.enter_context(volume.unlimited())
            if system == "kafka":
                self.nodes = stack.enter_context(kafka_nodes(parents, fetch_jars(chosen.directory / "kafka-jars", LIBRARIES), NODES))
            else:
                self.nodes = stack.enter_context(walrus_nodes(parents, {"walrusd": chosen.walrusd}, NODES))
            self.walruses = [node for node in self.nodes if isinstance(node, WalrusNode)]
            bootstrap = ",".join(f"127.0.0.1:{kafka_port([node])}" for node in self.nodes)
            self.admin = clients.admin(stack, bootstrap)
            self.ends = self.fill()
        self.writers: list[Writer] = clients.writers(stack, bootstrap, chosen.rate)
        self.marks: list[float] = []  # when the calm begins, the signal is sent, and the node is started again

    def say(self, text: str) -> None:
        print(f"  {time.monotonic() - self.began:3.0f} s: {text}", file=sys.stderr)

    def fill(self) -> list[int]:
        self.say("the nodes have started")
        until(lambda: bool(self.admin.ask("brokers") == NODES), "all brokers are known")
        self.admin.ask("create", self.chosen.partitions)
        self.say("filling")
        ends: list[int] = self.admin.ask("fill", self.chosen.partitions, int(self.chosen.gb * 1e9 / RECORD_BYTES))
        until(self.is_whole, "all replicas are whole", 600)
        for volume in self.volumes:
            volume.drop_cache()
        self.say("filled")
        return ends

    def is_whole(self) -> bool:
        time.sleep(0.2)  # the questions must not load the nodes
        if self.walruses:
            return all(node.has_caught_up() and not node.metrics()["partitions_short_of_copies"] for node in self.walruses)
        return bool(self.admin.ask("in-sync"))

    def open_bytes(self) -> int:
        """Of the filling. A roll on the way would make the trial easier than it seems."""
        def base_offset(partition: int) -> int:
            if not self.walruses:
                return max(int(path.stem) for path in pathlib.Path(self.nodes[0].folder, f"data/measured-{partition}").glob("*.log"))
            reply = ask(self.nodes[0].port, "DESCRIBE measured" + (f"#{partition}" if partition else ""))
            return int(json.loads(reply[3:])["segments"][-1]["base_offset"])
        return RECORD_BYTES * sum(max(0, end - base_offset(partition)) for partition, end in enumerate(self.ends))

    def choose_node(self) -> tuple[int, int]:
        """Its index, and how many partitions it leads."""
        controller = self.walruses[0].metrics()["leader_id"] if self.walruses else self.admin.ask("controller")
        leaders: list[int] = self.admin.ask("leaders")
        number = max((each for each in range(1, NODES + 1) if (each == controller) == self.chosen.controller), key=leaders.count)
        return number - 1, leaders.count(number)

    def write_for(self, seconds: float) -> None:
        """And longer, until all that was due in that time has its report."""
        time.sleep(seconds)
        for writer in self.writers:
            writer.wait_for_reports()

    def run(self, hard: bool) -> Row:
        """Returns the NODE_COLUMNS."""
        self.write_for(0)
        self.say("the writers have begun")
        self.write_for(FORGETTING_SECONDS)
        open_bytes, (index, led) = self.open_bytes(), self.choose_node()
        node, volume, others = self.nodes[index], self.volumes[index], self.volumes[:index] + self.volumes[index + 1:]
        self.marks.append(time.time())
        self.write_for(CALM_SECONDS)

        self.say(f"node {index + 1} gets the signal")
        before = sum(each.counts().read_bytes for each in others)
        self.marks.append(time.time())
        node.end_process(hard)
        gone = time.time()
        self.write_for(self.chosen.down)
        survivors_read = sum(each.counts().read_bytes for each in others) - before

        volume.drop_cache()
        self.say("it is started again")
        before = volume.counts().read_bytes
        self.marks.append(time.time())
        node.start()
        back, at_start = time.time(), volume.counts().read_bytes - before
        until(self.is_whole, "all replicas are whole again", 900)
        seconds = time.time() - self.marks[-1]
        self.write_for(CALM_SECONDS)
        read = volume.counts().read_bytes - before
        for writer in self.writers:
            writer.finish()
        reports = (report for writer in self.writers for report in writer.reports.values())
        missed = RECORD_BYTES * sum(report.delivered and gone <= report.reported < back for report in reports)
        return [f"{open_bytes / 1e6:,.0f}", str(led), *(f"{size / 1e6:,.1f}" for size in (survivors_read, missed, read, at_start)),
                *(f"{size / missed:.2f}" if missed else "–" for size in (read, read - at_start)), f"{seconds:.1f}"]

    def read_back(self) -> tuple[list[Row], bool]:
        """The WRITER_COLUMNS, and whether the log has what each writer was promised."""
        self.say("reading back")
        keys = self.admin.ask("read")
        rows, right = [], True
        for writer in self.writers:
            outcome = writer.outcome(keys)
            pauses = map(writer.longest_pause, self.marks, [*self.marks[1:], math.inf])
            rows.append([writer.name, *(f"{pause:.2f}" for pause in pauses), *(f"{count:,}" for count in outcome)])
            right &= not (outcome.failed or outcome.lost or (writer.idempotent and (outcome.duplicates or outcome.reordered)))
        return rows, right


def print_table(columns: Sequence[str], rows: list[Row]) -> None:
    print(f"\n| signal | server | {' | '.join(columns)} |\n{'|---' * (2 + len(columns))}|")
    for row in rows:
        print(f"| {' | '.join(row)} |", flush=True)


def measure(folder: str, chosen: argparse.Namespace) -> list[str]:
    """Prints the tables, and returns what went wrong."""
    where = machine(ROOT)
    clients = Clients(chosen.directory, folder)
    print(f"Measured on {where} Apache Kafka and its Java client {VERSION}, librdkafka {clients.librdkafka_version}. {chosen.gb:g} GB in "
          f"{chosen.partitions} partitions; each writer sends {chosen.rate} records a second. The lost node is "
          f"{'' if chosen.controller else 'not '}the controller, and stays down for at least {chosen.down:g} s.", flush=True)
    of_writers: list[Row] = []
    of_nodes: list[Row] = []
    wrong = []
    signals, systems = [chosen.signal] if chosen.signal else list(SIGNALS), [chosen.only] if chosen.only else list(SYSTEMS)
    try:
        for how, system in itertools.product(chosen.rounds * signals, systems):
            names = [SIGNALS[how], SYSTEMS[system]]
            print(", ".join(names), file=sys.stderr)
            try:
                with contextlib.ExitStack() as stack:
                    trial = Trial(stack, folder, system, clients, chosen)
                    of_nodes.append(names + trial.run(hard=how == "kill"))
                    rows, right = trial.read_back()
                of_writers += [names + row for row in rows]
                if not right:
                    raise Trouble("records have failed, or are not stored as they were delivered: see the first table")
            except (Trouble, OSError) as trouble:
                wrong.append(f"{', '.join(names)}: {trouble}")
    finally:  # an interrupted run shows the trials that it has finished
        print_table(WRITER_COLUMNS, of_writers)
        print_table(NODE_COLUMNS, of_nodes)
    return wrong


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev failover", epilog=EXERCISES, allow_abbrev=False)
    parser.add_argument("--gb", type=float, default=2, help="in the topic before the signal; takes up to 6 times as much memory (2)")
    parser.add_argument("--partitions", type=int, default=100, help="(100)")
    parser.add_argument("--rate", type=int, default=500, help="records of 1 KiB a second, from each of the three writers (500)")
    parser.add_argument("--down", type=float, default=15, metavar="SECONDS", help="for which the node stays down, at least (15)")
    parser.add_argument("--only", choices=list(SYSTEMS), help="one system (both)")
    parser.add_argument("--signal", choices=list(SIGNALS), help="one signal (both)")
    parser.add_argument("--controller", action="store_true", help="the lost node is the one that leads the metadata, too")
    parser.add_argument("--rounds", type=int, default=1, help="of everything; each has its own rows (1)")
    parser.add_argument("--programs", type=pathlib.Path, metavar="DIR", help="has walrusd and emulated-volume, so that nothing is built")
    parser.add_argument("--built", nargs=2, type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    if not (0 <= chosen.gb <= 12 and min(chosen.partitions, chosen.rate, chosen.down, chosen.rounds) > 0):
        parser.error("--gb is from 0 to 12, since a volume has 16 GiB, and the other numbers are above 0")
    paths = chosen.built or [chosen.programs / name for name in ("walrusd", "emulated-volume")]
    if missing := [str(path) for path in paths if not os.access(path, os.X_OK)]:
        parser.error(f"no such program: {', '.join(missing)}")
    chosen.walrusd, chosen.emulator = (str(path.resolve()) for path in paths)
    chosen.directory = chosen.directory.resolve()
    chosen.directory.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the servers, and unmounts the volumes
    if busy():
        print("the machine is busy: the figures will not be its own", file=sys.stderr)
    try:
        with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="failover-") as folder:
            wrong = measure(folder, chosen)
    except Trouble as trouble:
        sys.exit(f"not measured: {trouble}")
    if wrong:
        sys.exit("\n".join(wrong))


if __name__ == "__main__":
    main()
