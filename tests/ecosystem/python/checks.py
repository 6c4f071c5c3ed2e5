"""What the programs of this folder share: choosing checks, comparing, and talking to the runner (../README.md)."""
import os
import sys
import time
from collections.abc import Callable, Iterator

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
PATIENCE = 60  # seconds for anything that the cluster does by itself
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx768m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-Dorg.slf4j.simpleLogger.showDateTime=true", "-cp", "jars/*:."]
TRANSACTIONS = [b"first", b"aborted", b"second", b"aborted"]  # each writes this value, and commits its place here as an offset


def same(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise AssertionError(f"{what}: found {found}, wanted {wanted}")


def eventually(what: str, find: Callable[[], object], wanted: object, patience: int = PATIENCE) -> None:
    """Waits for a change that other nodes learn of a little later."""
    deadline = time.monotonic() + patience
    while (found := find()) != wanted:
        if time.monotonic() > deadline:
            same(what, found, wanted)
        time.sleep(0.1)


def read_once_in_order(acknowledged: list[str], read: list[str]) -> None:
    """Records without an acknowledgement may be there or not."""
    known = set(acknowledged)
    same("acknowledged records that were read", [value for value in read if value in known], acknowledged)


def compacted_from_each_offset() -> Iterator[tuple[int, list[int]]]:
    kept = list(map(int, os.environ["COMPACTED"].split()))
    return ((start, [offset for offset in kept if offset >= start]) for start in range(kept[-1] + 1))


def ask_runner(request: str) -> None:
    print(request, flush=True)
    assert sys.stdin.readline(), f"no answer to {request}"


def ask_to_kill_leader(topic: str) -> None:
    print(f"kill-leader {topic}", flush=True)


def wait_until_killed() -> None:
    same("the runner's answer", sys.stdin.readline().strip(), "killed")


def run(checks: dict[str, Callable[[], None]]) -> None:
    """Runs the checks that the command line names, or all. The first that fails ends the program with its trace."""
    for name in sys.argv[1:] or checks:
        checks[name]()
        print(f"ok {name}", flush=True)
