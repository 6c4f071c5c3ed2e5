"""The clients of bench_failover.py, each a process: bench/kafka/Failover.java and failover_writer.py."""
import contextlib
import itertools
import json
import pathlib
import subprocess
import threading
import time
from collections.abc import Sequence
from typing import Any, NamedTuple

import ecosystem
from launch.servers import Trouble, until
from measuring import first_line

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "bench/kafka"
PATIENCE = 330  # seconds; librdkafka gives a record up after 300


class Report(NamedTuple):
    due: float
    reported: float
    delivered: bool


class Outcome(NamedTuple):
    delivered: int
    failed: int
    lost: int
    duplicates: int
    reordered: int


def outcome_of(reports: dict[int, Report], partitions: Sequence[Sequence[int]]) -> Outcome:
    """`partitions` has the numbers of one writer's records, as they are stored."""
    delivered = {number for number, report in reports.items() if report.delivered}
    stored = list(itertools.chain(*partitions))
    reordered = sum(a > b for numbers in partitions for a, b in itertools.pairwise(dict.fromkeys(numbers)))
    return Outcome(len(delivered), len(reports) - len(delivered), len(delivered - set(stored)), len(stored) - len(set(stored)), reordered)


class Client:
    def __init__(self, stack: contextlib.ExitStack, command: Sequence[str]) -> None:
        self.process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(self.process.kill)
        assert self.process.stdin and self.process.stdout
        self.input, self.output = self.process.stdin, self.process.stdout


class Admin(Client):
    def ask(self, *words: str | int) -> Any:
        print(*words, file=self.input, flush=True)
        if not (line := self.output.readline()):
            raise Trouble(f"the Java client has failed at `{words[0]}`")
        return json.loads(line)


class Writer(Client):
    def __init__(self, stack: contextlib.ExitStack, command: Sequence[str], name: str, idempotent: bool) -> None:
        super().__init__(stack, command)
        self.name, self.idempotent = name, idempotent
        self.reports: dict[int, Report] = {}
        self.complete_until = 0.0  # all records that were due by then have their report
        self.collector = threading.Thread(target=self.collect)
        self.collector.start()
        stack.callback(self.collector.join)
        stack.callback(self.process.kill)

    def collect(self) -> None:
        oldest = 0
        for line in self.output:
            number, due, reported, delivered = map(int, line.split())
            self.reports[number] = Report(due / 1000, reported / 1000, bool(delivered))
            while oldest in self.reports:
                self.complete_until = self.reports[oldest].due
                oldest += 1

    def wait_for_reports(self) -> None:
        """Of all records that are due by now."""
        now = time.time()
        until(lambda: self.complete_until >= now or self.process.poll() is not None, f"{self.name} has its reports", PATIENCE)
        if self.process.poll() is not None:
            raise Trouble(f"{self.name} has ended early")

    def finish(self) -> None:
        self.input.close()
        self.collector.join(PATIENCE)
        if self.collector.is_alive() or self.process.wait() != 0:
            raise Trouble(f"{self.name} has not finished its records")

    def longest_pause(self, start: float, end: float) -> float:
        """Among the records that were reported in that time."""
        return max((each.reported - each.due for each in self.reports.values() if start <= each.reported < end), default=end - start)

    def outcome(self, partitions: Sequence[Sequence[str]]) -> Outcome:
        prefix = f"{self.name}/"
        return outcome_of(self.reports, [[int(key.removeprefix(prefix)) for key in keys if key.startswith(prefix)] for keys in partitions])


class Clients:
    """Packages come by name into `directory`, as for `./dev ecosystem`."""

    def __init__(self, directory: pathlib.Path, classes: str) -> None:
        client_jars = ecosystem.prepare("java", directory) / "jars"
        self.librdkafka_version = first_line("python3", "-c", "import confluent_kafka; print(confluent_kafka.libversion()[0])")
        subprocess.run(["javac", "-proc:none", "-cp", f"{client_jars}/*", "-d", classes, SOURCES / "Failover.java"], check=True)
        self.java = ["java", "-Xmx512m", "-cp", f"{client_jars}/*:{classes}", "Failover"]

    def admin(self, stack: contextlib.ExitStack, bootstrap: str) -> Admin:
        return Admin(stack, [*self.java, bootstrap])

    def writers(self, stack: contextlib.ExitStack, bootstrap: str, rate: int) -> list[Writer]:
        python = ["python3", str(SOURCES / "failover_writer.py")]
        kinds: list[tuple[str, list[str], list[str], bool]] = [
            ("Java", self.java, [], True),
            ("librdkafka", python, [], False),
            ("librdkafka, idempotent", python, ["enable.idempotence=true"], True),
        ]
        return [Writer(stack, [*program, bootstrap, name, str(rate), *settings], name, idempotent)
                for name, program, settings, idempotent in kinds]
