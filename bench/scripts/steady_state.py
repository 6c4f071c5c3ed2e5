"""What comes before a measurement: the page cache is full, the JVMs are warm, and the machine is at rest."""
import os
import pathlib
import sys
import time
from collections.abc import Callable, Sequence
from typing import IO

from apache_kafka import ApacheKafka
from launch.clusters import processor_seconds
from launch.servers import Server

LEAST_GAIN = 0.05  # a step of a warm-up that saves less of the lowest cost so far has gained nothing
STEPS_WITHOUT_GAIN = 3
MAX_STEPS = 40
QUIET_SECONDS = 0.5
QUIET_SHARE = 0.15  # of the cores; idle brokers take some
MAX_REST_SECONDS = 20
FREE_BYTES = 256 << 20


def fill_page_cache(file: IO[bytes]) -> None:
    """Reads holes of `file` until no memory is free, as on a broker that has run for long.

    The host of a virtual machine may take free memory back. Each new page of the cache then costs a fault in the host, which would be most
    of the time of Kafka's writes.
    """
    piece = bytearray(1 << 20)
    free_bytes = os.sysconf("SC_AVPHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    file.truncate(file.tell() + max(free_bytes - FREE_BYTES, 0))
    while os.preadv(file.fileno(), [piece], file.tell()):
        file.seek(len(piece), os.SEEK_CUR)


def machine_seconds() -> tuple[float, float, float]:
    """The busy seconds, those spent waiting for a disk, and all, summed over the cores."""
    ticks = [int(word) for word in pathlib.Path("/proc/stat").read_text(encoding="utf-8").split("\n")[0].split()[1:9]]
    second = os.sysconf("SC_CLK_TCK")
    return (sum(ticks) - ticks[3] - ticks[4]) / second, ticks[4] / second, sum(ticks) / second


def rest() -> None:
    """Waits for what the last load has left: dirty pages, followers that catch up, the JVM's compiler."""
    os.sync()
    deadline = time.monotonic() + MAX_REST_SECONDS
    while time.monotonic() < deadline:
        before = machine_seconds()
        time.sleep(QUIET_SECONDS)
        busy, waiting, total = (new - old for new, old in zip(machine_seconds(), before))
        if busy + waiting <= QUIET_SHARE * total:
            return
    print(f"  the machine is still busy after {MAX_REST_SECONDS} s: the next figures will not be its own", file=sys.stderr)


def is_warm(costs: Sequence[float]) -> bool:
    earlier, latest = costs[:-STEPS_WITHOUT_GAIN], costs[-STEPS_WITHOUT_GAIN:]
    return bool(earlier) and min(latest) > (1 - LEAST_GAIN) * min(earlier)


def warm_up(nodes: Sequence[Server], what: str, step: Callable[[], float]) -> None:
    """Repeats `step` until Kafka's processor time for a record has stopped falling. `step` returns its number of records.

    walrusd compiles nothing, and gets one step, in which it creates the files of its write-ahead log.
    """
    if not isinstance(nodes[0], ApacheKafka):
        step()
        return
    costs: list[float] = []
    records = 0.0
    while not is_warm(costs) and len(costs) < MAX_STEPS:
        before, count = processor_seconds(nodes), step()
        costs.append((processor_seconds(nodes) - before) / count * 1e6)
        records += count
    print(f"  Kafka is {'warm' if is_warm(costs) else 'NOT WARM'} for {what} after {records:,.0f} records; µs a record: "
          + ", ".join(f"{cost:.3g}" for cost in costs), file=sys.stderr)
