#!/usr/bin/env python3
"""Runs the applications of README.md on a cluster under faults, and checks their history; called by `./dev chaos`."""
import argparse
import contextlib
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import zlib
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass

import checks
import ecosystem
import progress
from cluster import Cluster
from deadlocks import DeadlockWatch
from history import COPIES, EVENTS, FINAL_READERS, ROLES, RUNNER, TABLE, History, Partition
from launch.servers import SKIPPED_STATUS, Trouble

Check = Callable[[History], Iterator[str]]
TIMEOUT = 180  # seconds for each step on a healthy cluster
SHOWN = 5  # violations of each check
SESSIONS = 1_000_000  # more than one role has in one process


@dataclass(frozen=True)
class Application:
    language: str  # of ecosystem.LANGUAGES
    command: str
    build: str = "true"


APPLICATIONS = {
    "librdkafka": Application("python", "python3 application.py"),
    "java": Application("java", "java -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp jars/*:classes Application",
                        "javac -proc:none -cp jars/* -d classes Application.java"),
    "franz-go": Application("go", "bin/application", "go build -o bin/ ./application"),
}


@dataclass(frozen=True)
class Started:
    """A process that runs roles of an application."""
    client: str
    roles: Sequence[str]
    process: subprocess.Popen[bytes]
    watch: DeadlockWatch


class Stalled(Exception):
    """The run cannot go on."""


class Run:
    def __init__(self, folder: pathlib.Path, programs: dict[str, pathlib.Path], cluster: Cluster, stack: contextlib.ExitStack) -> None:
        self.folder, self.programs, self.cluster, self.stack = folder, programs, cluster, stack
        # All programs append whole lines to one file, which so has the order of their events.
        self.output = stack.enter_context(open(folder / "history.jsonl", "ab", buffering=0))
        self.input, self.unread = stack.enter_context(open(folder / "history.jsonl", "rb")), b""
        self.history = History(programs)
        self.started: list[Started] = []
        self.phase = "start"
        self.deadlocks = 0
        self.evicted: set[tuple[Partition, int, int]] = set()
        self.violations: list[str] = []

    def log(self, event: str, **fields: object) -> None:
        line = {"time": time.time_ns() // 1_000_000, "client": RUNNER, "role": RUNNER, "session": 0, "event": event}
        self.output.write((json.dumps(line | fields) + "\n").encode())

    def start(self, client: str, roles: Sequence[str]) -> None:
        variables = {"BOOTSTRAP": self.cluster.addresses["bootstrap"], "PHASE": self.phase, "FIRST_SESSION": str(self.deadlocks * SESSIONS)}
        with open(self.folder / f"{client}.err", "ab") as errors:
            process = subprocess.Popen([*APPLICATIONS[client].command.split(), *roles], cwd=self.programs[client], bufsize=0,
                                       env=os.environ | variables, stdin=subprocess.PIPE, stdout=self.output, stderr=errors)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        self.started.append(Started(client, roles, process, DeadlockWatch(process.pid)))

    def restart_deadlocked(self) -> None:
        """The new process must pass all checks, and so must what the old one has done."""
        for each in [each for each in self.started if each.watch.is_deadlocked()]:
            print(f"{each.client} is deadlocked in its own locks (see README.md), and is started again", flush=True)
            each.process.kill()
            each.process.wait()
            self.started.remove(each)
            self.deadlocks += 1
            self.log("deadlock")
            self.start(each.client, each.roles)

    def tell(self, command: str) -> None:
        self.log(command)
        self.phase = command
        for each in self.started:
            with contextlib.suppress(BrokenPipeError):  # wait_for() says so
                each.process.stdin.write(f"{command}\n".encode())

    def catch_up(self) -> None:
        self.restart_deadlocked()
        for segment in sorted(set(self.cluster.evicted()) - self.evicted):
            self.evicted.add(segment)
            (topic, partition), start, end = segment
            self.log("evicted", topic=topic, partition=partition, start=start, end=end)
        *lines, self.unread = (self.unread + self.input.read()).split(b"\n")
        for line in lines:
            self.history.add(json.loads(line))

    def judge(self, all_checks: Iterable[Check]) -> list[str]:
        return [f"{check.__name__}: {text}" for check in all_checks for text in itertools.islice(check(self.history), SHOWN)]

    def wait_for(self, what: str, *conditions: Check) -> None:
        began = time.monotonic()
        while True:
            self.catch_up()
            if not (missing := self.judge(conditions)):
                return print(f"{what} after {time.monotonic() - began:.0f} s", flush=True)
            ended = [f"{each.client} has ended: see {each.client}.err" for each in self.started if each.process.poll() is not None]
            if ended or time.monotonic() > began + TIMEOUT:
                self.violations += ended or missing
                raise Stalled
            time.sleep(2)

    def write_ends(self, *partitions: Partition) -> None:
        for topic, partition in partitions:
            name = f"end-of-{topic}-{partition}"
            self.log("send", id=name, topic=topic, partition=partition, key=name, crc=zlib.crc32(name.encode()))
            self.log("sent", id=name, offset=self.cluster.write((topic, partition), name))

    def make_faults(self) -> None:
        self.cluster.roll_slowly()
        self.tell("faults")
        self.cluster.begin_faults()
        while not (faults := self.cluster.faults(2)):
            self.catch_up()
        (self.folder / "faults.txt").write_text("".join(f"{line}\n" for line in faults["faults"]), encoding="utf-8")
        print("faults:", ", ".join(f"{count} {kind}" for kind, count in faults["counts"].items()), flush=True)
        self.tell("healed")

    def run(self) -> None:
        self.cluster.set_up()
        for client in self.programs:
            self.start(client, ROLES)
        # What a stalled role would have completed is unknown, and so are the final logs.
        all_checks: Iterable[Check] = checks.WITHOUT_FINAL_LOGS
        with contextlib.suppress(Stalled):
            self.wait_for("all roles work, and eviction has begun", progress.idle_roles, progress.nothing_evicted)
            self.make_faults()
            self.wait_for("all roles work again", progress.stalled_roles, progress.unbroken_silences)
            self.tell("finish")
            self.wait_for("the writers have stopped", progress.running_writers)
            self.write_ends(*EVENTS, TABLE)
            self.wait_for("all is copied", progress.unfinished_copies)
            self.write_ends(COPIES)
            self.start(next(iter(self.programs)), FINAL_READERS)
            self.wait_for("all is read", progress.unfinished_readers)
            all_checks = (*checks.CHECKS, progress.unused_features, progress.bucket_not_read, progress.nothing_compacted)
            self.wait_for("the share group is done", checks.undelivered_records)
        while self.started:
            self.started.pop().process.kill()
        self.catch_up()
        self.violations = list(dict.fromkeys(self.violations + self.judge(all_checks) + self.cluster.stop()))

    def print_numbers(self) -> None:
        counts = Counter((event["client"], event["event"]) for event in self.history.events)
        names = ("open", "sent", "read", "committed", "abort", "accepted", "error")
        print(" " * 10 + "".join(f"{name:>10}" for name in names))
        for client in self.programs:
            print(f"{client:10}" + "".join(f"{counts[client, name]:10}" for name in names))
        print(f"{len(self.evicted)} segments were evicted")


def prepare(clients: Iterable[str], directory: pathlib.Path) -> dict[str, pathlib.Path]:
    """The folders of the programs whose tools and packages can be had."""
    programs = {}
    for client in clients:
        try:
            programs[client] = ecosystem.prepare(APPLICATIONS[client].language, directory)
        except Trouble as trouble:
            print(f"{client}: SKIPPED, {trouble}", flush=True)
            continue
        if subprocess.run(APPLICATIONS[client].build.split(), cwd=programs[client], check=False).returncode != 0:
            raise Trouble(f"the application of {client} does not compile")
    return programs


def run_once(programs: dict[str, pathlib.Path], chosen: argparse.Namespace) -> bool:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="histories-", dir=chosen.directory))
    print(f"histories of {', '.join(programs)}: seed {chosen.seed}, {chosen.nodes} nodes, {chosen.seconds} s, in {folder}", flush=True)
    arguments = [f"--{name}={value}" for name in ("seed", "seconds", "nodes", "faults") if (value := getattr(chosen, name)) is not None]
    arguments += ["--disable-io-uring"] * chosen.disable_io_uring
    with contextlib.ExitStack() as stack:
        cluster = Cluster(chosen.nemesis, folder, arguments)
        stack.enter_context(cluster.process)
        stack.callback(cluster.process.kill)  # the nodes end with it
        run = Run(folder, programs, cluster, stack)
        run.run()
    run.print_numbers()
    if run.violations:
        print(f"seed {chosen.seed} is red:", *(text[:600] for text in run.violations), sep="\n  ")
        print(f"history.jsonl, faults.txt, data and logs: {folder}\nagain: ./dev chaos --histories", *arguments)
    else:
        print(f"seed {chosen.seed}: nothing wrong")
        if not chosen.keep:
            shutil.rmtree(folder)
    return not run.violations


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev chaos --histories", description="What applications see of a cluster under faults.")
    parser.add_argument("--client", action="append", choices=list(APPLICATIONS), help="only this one; may be repeated")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32), help="of the faults; random when not given")
    parser.add_argument("--seconds", type=int, default=60, help="of faults (default: 60)")
    parser.add_argument("--nodes", type=int, default=3, help="(default: 3)")
    parser.add_argument("--faults", help="only these kinds, separated by commas")
    parser.add_argument("--disable-io-uring", action="store_true", help="as in most containers")
    parser.add_argument("--keep", action="store_true", help="keep the history and the logs of a good run, too")
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--nemesis", required=True, help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the nodes and the applications, too
    chosen.directory = chosen.directory.resolve()
    chosen.directory.mkdir(parents=True, exist_ok=True)
    clients = chosen.client or list(APPLICATIONS)
    try:
        programs = prepare(clients, chosen.directory)
        if not programs:
            raise Trouble("every client is skipped, so nothing was tested; the lines above say what each one needs")
        passed = run_once(programs, chosen)
    except Trouble as trouble:
        print(f"error: {trouble}", file=sys.stderr)
        return 1
    if skipped := [client for client in clients if client not in programs]:
        print(f"SKIPPED, NOT TESTED: {', '.join(skipped)}")
    return 1 if not passed else SKIPPED_STATUS if skipped else 0


if __name__ == "__main__":
    sys.exit(main())
