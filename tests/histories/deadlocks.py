"""Tells a deadlock inside librdkafka from a client that waits for a node.

Each librdkafka client has a thread named `rdk:main`, which wakes up at least once a second whatever the nodes do. If it does not, it
waits for a lock of the client: https://github.com/confluentinc/librdkafka/issues/5476.
"""
import contextlib
import pathlib
import time
from collections.abc import Iterator

MAIN_THREAD = "rdk:main"


class DeadlockWatch:
    def __init__(self, pid: int, seconds: float = 15) -> None:
        self.pid, self.seconds = pid, seconds
        self.asleep_since: dict[tuple[str, str], float] = {}  # by thread and the number of its sleep

    def sleeps(self) -> Iterator[tuple[str, str]]:
        for thread in pathlib.Path(f"/proc/{self.pid}/task").glob("*"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                lines = (thread / "status").read_text(encoding="utf-8").splitlines()
                status = {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}
                if status["Name"] == MAIN_THREAD and status["State"].startswith("S"):
                    yield thread.name, status["voluntary_ctxt_switches"]

    def is_deadlocked(self) -> bool:
        """Whether a main thread is in the same sleep as in a call at least `seconds` ago."""
        now = time.monotonic()
        self.asleep_since = {sleep: self.asleep_since.get(sleep, now) for sleep in self.sleeps()}
        return any(now - since >= self.seconds for since in self.asleep_since.values())
