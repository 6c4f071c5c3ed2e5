#!/usr/bin/env python3
"""What the restart and the crash of one of three nodes cost, by the number of idle partitions. Each has one record.

Called by `./dev bench partitions`. Prints a table in Markdown, and writes a plot.
"""
import argparse
import json
import pathlib
import socket
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from launch.clusters import WalrusNode, processor_seconds, walrus_nodes
from launch.servers import Programs, Trouble, ask, until
from measuring import draw, machine

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOPIC_PARTITIONS = 500
PIPELINED = 4000
STOP, WHOLE, WRITTEN = "first stop, s", "from the start until all replicas are whole, s", "from kill -9 until all are written, s"


def ask_all(node: WalrusNode, requests: list[str]) -> list[str]:
    replies = []
    with socket.create_connection(("127.0.0.1", node.port), timeout=120) as link, link.makefile("rb") as stream:
        for first in range(0, len(requests), PIPELINED):
            some = requests[first:first + PIPELINED]
            link.sendall(b"".join(len(each).to_bytes(4, "little") + each.encode() for each in some))
            replies += [stream.read(int.from_bytes(stream.read(4), "little")).decode() for _ in some]
    return replies


def ask_until_ok(node: WalrusNode, requests: list[str]) -> list[str]:
    """The text after each OK, in any order."""
    done: list[str] = []
    for _ in range(30):
        replies = ask_all(node, requests)
        done += [reply[3:] for reply in replies if reply.startswith("OK")]
        requests = [request for request, reply in zip(requests, replies) if not reply.startswith("OK")]
        if not requests:
            return done
    raise Trouble(f"{requests[0]}: {ask(node.port, requests[0])}")


def longest_wait(node: WalrusNode, stop: threading.Event) -> float:
    """The longest wait of a writer that goes round three other topics."""
    longest, number = 0.0, 0
    while not stop.wait(0.01):
        number += 1
        began = time.monotonic()
        if (reply := ask(node.port, f"PUT busy{number % 3} x")) != "OK":
            raise Trouble(f"a writer got {reply}")
        longest = max(longest, time.monotonic() - began)
    return longest


def start_until_whole(node: WalrusNode) -> float:
    def whole() -> bool:
        if not node.has_caught_up():
            return False
        metrics = node.metrics()
        return not metrics["partitions_short_of_copies"] and all(each["up"] for each in metrics["nodes"])

    began = time.monotonic()
    node.start()
    until(whole, "all replicas are whole", 600)
    return time.monotonic() - began


def restart(node: WalrusNode, writes_to: WalrusNode) -> tuple[float, float, float]:
    """Seconds for the stop, until the replicas are whole, and of the longest wait of a writer."""
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(longest_wait, writes_to, stop)
        try:
            time.sleep(1.5)
            began = time.monotonic()
            node.end_process()
            stopped = time.monotonic() - began
            time.sleep(1.5)  # the others count it as down
            whole = start_until_whole(node)
            time.sleep(4)  # leaders move back
        finally:
            stop.set()
        return stopped, whole, writer.result()


def measure(folder: str, programs: Programs, partitions: int) -> dict[str, float]:
    topics = [f"idle{number}" for number in range(partitions // TOPIC_PARTITIONS)]
    names = [f"{topic}#{index}" if index else topic for topic in topics for index in range(TOPIC_PARTITIONS)]
    with walrus_nodes(folder, programs, 3) as nodes:
        first, second, third = nodes
        for node in nodes:
            node.keep = True  # ext4 is slow to create files after many were deleted
        for topic in [*(f"{topic} partitions={TOPIC_PARTITIONS}" for topic in topics), "busy0", "busy1", "busy2"]:
            ask_until_ok(first, [f"REGISTER {topic}"])
        ask_until_ok(first, [f"PUT {name} x" for name in names])
        stops, wholes, waits = zip(restart(third, first), restart(first, second), restart(second, third), restart(third, first))
        states = [json.loads(state) for state in ask_until_ok(first, [f"STATE {name}" for name in names])]
        if not all(sum(segment["entry_count"] for segment in state["segments"]) > 0 for state in states):
            raise Trouble("a record is missing")
        processor = processor_seconds([first, second])
        began = time.monotonic()
        third.end_process(hard=True)
        ask_until_ok(first, [f"PUT {name} y" for name in names])
        return {STOP: max(stops[:3]), "stop with nothing written since the last, s": stops[3], WHOLE: max(wholes),
                "longest wait of another writer, ms": 1000 * max(waits),
                "new segments of idle partitions": sum(len(state["segments"]) - 1 for state in states),
                WRITTEN: time.monotonic() - began, "processor time for that, s": processor_seconds([first, second]) - processor,
                "from the next start until whole, s": start_until_whole(third)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench partitions")
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--partitions", type=int, nargs="+", default=[10_000, 30_000, 100_000], help="multiples of 500")
    chosen = parser.parse_args()
    if any(count <= 0 or count % TOPIC_PARTITIONS for count in chosen.partitions):
        parser.error("--partitions takes multiples of 500")
    programs = {pathlib.Path(path).name: path for path in chosen.programs}
    print(f"Measured on {machine(ROOT)} Each node restarts once, and one twice; figures are the worst.\n")
    results: dict[int, dict[str, float]] = {}
    with tempfile.TemporaryDirectory(dir=chosen.directory, prefix="bench-partitions-") as folder:
        for count in sorted(chosen.partitions):
            try:
                figures = results[count] = measure(folder, programs, count)
            except Trouble as trouble:
                sys.exit(f"{count} partitions: {trouble}")
            if len(results) == 1:
                print(f"| partitions | {' | '.join(figures)} |\n{'|---' * (1 + len(figures))}|")
            print(f"| {count:,} | {' | '.join(f'{round(value, 2):g}' for value in figures.values())} |", flush=True)
        draw(programs, pathlib.Path(chosen.directory) / "plots/partitions.svg", "One of three nodes restarts or crashes",
             [{"title": "time by the number of partitions", "x": {"label": "partitions"}, "y": {"label": "seconds"},
               "series": [{"name": label, "points": [(count, figures[name]) for count, figures in results.items()]}
                          for label, name in (("stop", STOP), ("start until whole", WHOLE), ("kill -9 until written", WRITTEN))]}])
        print("removing the data, which can take longer than the run", file=sys.stderr)


if __name__ == "__main__":
    main()
