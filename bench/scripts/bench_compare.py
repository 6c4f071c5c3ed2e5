#!/usr/bin/env python3
"""walrusd beside the peers that are installed here and beside what the machine allows at most, round by round.

Prints tables in Markdown, and writes plots/compare-*.svg into the build directory. Called by
`./dev bench compare`. Peers: redis-server (appendfsync always and everysec), nats-server (JetStream files, as far as it
goes without a sync before the answer). Whoever is not installed is left out, and that is said.
"""
import argparse
import pathlib
import shutil
import statistics
import sys
import tempfile
from collections.abc import Callable, Sequence
from typing import NamedTuple

from launch.servers import Programs, Server, Trouble, Walrus
from measuring import Argument, Echo, Nats, Redis, Result, Series, busy, draw, first_line, machine, measure

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent

SYNCED = "echo that syncs"  # each round of requests is on the disk before it is answered: a limit of its own
OTHER = "the other walrusd"

Results = dict[str, list[Result]]  # of one row: the rounds of each system, by its label


class Goal(NamedTuple):
    text: str
    other: str | None  # the system whose rate is multiplied; None: the factor is the rate
    factor: float


class Row(NamedTuple):
    name: str
    title: str
    arguments: list[Argument]  # of walrus-bench, the workload first
    who: str  # takes part beside walrusd
    goals: Sequence[Goal] = ()


class System(NamedTuple):
    label: str
    make: Callable[[str], Server]  # with its data in that folder
    durable: str  # whether a record is durable before the answer


ROWS = [
    Row("put-1x1", "PUT, 1 connection, one at a time", ["put", "-c", 1, "-d", 1], "all"),
    Row("put-64x1", "PUT, 64 connections, one at a time", ["put", "-c", 64, "-d", 1], "all",
        [Goal("3 × Redis always", "redis always", 3), Goal("0.45 × echo", "echo", 0.45)]),
    Row("put-16x64", "PUT, 16 connections × 64", ["put", "-c", 16, "-d", 64], "all", [Goal("1.2 M/s", None, 1.2e6)]),
    Row("put-16x64-1k", "PUT of 1 KiB, 16 connections × 64", ["put", "-c", 16, "-d", 64, "-s", 1024], "all",
        [Goal("400 k/s", None, 4e5)]),
    Row("topics-1000", "PUT into 1,000 topics in turn, 16 × 64", ["many-topics", "-c", 16, "-d", 64], "all",
        [Goal("0.8 × one topic", "walrusd put-16x64", 0.8)]),
    Row("get-64x1", "GET, 64 connections, one at a time", ["get", "-c", 64, "-d", 1, "--prefill", 1_000_000], "echo",
        [Goal("0.5 × echo", "echo", 0.5)]),
    Row("fetch", "batch reads from the start, one consumer", ["fetch"], "redis", [Goal("6 M/s", None, 6e6)]),
    Row("fetch-tail", "batch reads of what 16 connections × 64 write meanwhile", ["fetch", "--from", "end", "-d", 64], "redis"),
]


def systems(programs: Programs) -> tuple[list[System], list[str]]:
    """The systems that can be measured here, and the programs that are not installed."""
    found = [System("walrusd", lambda folder: Walrus(folder, programs), "yes")]
    missing = []
    if shutil.which("redis-server"):
        found.append(System("redis always", lambda folder: Redis(folder, "always"), "yes"))
        found.append(System("redis everysec", lambda folder: Redis(folder, "everysec"), "no: within a second"))
    else:
        missing.append("redis-server")
    if shutil.which("nats-server"):
        found.append(System("nats", lambda folder: Nats(folder), "no: synced every two minutes"))
    else:
        missing.append("nats-server")
    found.append(System("echo", lambda folder: Echo(folder, programs), "keeps nothing"))
    found.append(System(SYNCED, lambda folder: Echo(folder, programs, synced=True), "yes, and nothing else"))
    return found, missing


def takes_part(label: str, who: str, workload: Argument, name: str) -> bool:
    if label in ("walrusd", OTHER):
        return True
    if label == SYNCED:
        return name.endswith("x1") and workload == "put"
    if workload == "get":
        return label == "echo"
    return who == "all" or label.startswith(who)


def measure_row(programs: Programs, found: list[System], row: Row, rounds: int, seconds: float, folder: str) -> Results:
    """{label: [results]}; round by round, so that other load on the machine hits all systems. Their data stays until the
    last one is done: after many files were removed, a file system is slow to make new ones (ext4 without a journal looks
    at each inode that was freed in the last minute), and that would count for the next system."""
    name, _, arguments, who, _ = row
    results: Results = {}
    for number in range(rounds):
        for label, make, _ in found:
            if not takes_part(label, who, arguments[0], name):
                continue
            print(f"{name}, round {number + 1} of {rounds}: {label}", file=sys.stderr)
            try:
                server = make(folder)
                server.keep = True
                with server:
                    result = measure(programs, server, *arguments, "--duration", seconds)[0]
                results.setdefault(label, []).append(result)
            except Trouble as trouble:
                print(f"  left out: {trouble}", file=sys.stderr)
    return results


def rate(results: list[Result]) -> float:
    return statistics.median(float(each["records_per_second"]) for each in results)


def median_round(results: list[Result]) -> Result:
    return sorted(results, key=lambda each: float(each["records_per_second"]))[len(results) // 2]


def as_ms(nanoseconds: float | None) -> str:
    return "–" if not nanoseconds else f"{nanoseconds / 1e6:.2f} ms" if nanoseconds < 1e7 else f"{nanoseconds / 1e6:.0f} ms"


def goal_text(row: Row, results: Results, all_results: dict[str, Results]) -> str:
    texts = []
    own = rate(results["walrusd"])
    for text, other, factor in row.goals:
        if other is None:
            goal = factor
        else:
            where, _, which = other.partition(" ") if other.startswith("walrusd ") else ("", "", "")
            measured = all_results.get(which, {}).get(where) if which else results.get(other)
            if not measured:
                continue
            goal = factor * rate(measured)
        texts.append(f"{text}: {own / goal:.2f} of it")
    return "; ".join(texts)


def table(row: Row, results: Results, found: list[System], all_results: dict[str, Results]) -> str:
    lines = [f"### {row.title}", "", "| system | records/s (least – most) | p50 | p99 | p99.9 | on the disk before the answer |",
             "|---|---|---|---|---|---|"]
    for label, _, durable in found:
        if label not in results:
            continue
        each = results[label]
        rates = [one["records_per_second"] for one in each]
        latency = median_round(each)["latency_ns"]
        of_records = row.arguments[0] != "fetch"
        times = [as_ms(latency[share]) if of_records else "–" for share in ("p50", "p99", "p99.9")]
        lines.append(f"| {label} | {rate(each):,.0f} ({min(rates):,.0f} – {max(rates):,.0f}) | {times[0]} | {times[1]} | "
                     f"{times[2]} | {'–' if not of_records or row.arguments[0] == 'get' else durable} |")
    goal = goal_text(row, results, all_results)
    return "\n".join(lines) + (f"\n\nGoal, {goal}.\n" if goal else "\n")


def lone_writer_goal(all_results: dict[str, Results], raw: list[Result]) -> str:
    """The row of one connection against one synced write and one round trip."""
    row = all_results.get("put-1x1", {})
    if "walrusd" not in row or "echo" not in row:
        return ""
    sync = statistics.median(1 / each["writes_per_second"] for each in raw)
    trip = 1 / rate(row["echo"])
    limit = 1 / (sync + trip)
    p99 = median_round(row["walrusd"])["latency_ns"]["p99"]
    raw_p99 = statistics.median(each["latency_ns"]["p99"] for each in raw)
    return (f"One connection: a 4 KiB write with `O_DIRECT|O_DSYNC` takes {sync * 1e6:.0f} µs and an echo {trip * 1e6:.0f} µs, so "
            f"at most {limit:,.0f} PUTs/s; walrusd has {rate(row['walrusd']) / limit:.2f} of that (goal 0.85), and "
            f"{p99 / raw_p99:.2f} times the p99 of the write alone (goal 1.5 at most).\n")


def plots(programs: Programs, all_results: dict[str, Results], target: pathlib.Path) -> str:
    """Latency by percentile and throughput over time, for the two loads that tell most."""
    written = []
    for name in ("put-64x1", "put-16x64"):
        results = all_results.get(name)
        if not results:
            continue
        title = next(row.title for row in ROWS if row.name == name)
        shares = [("p50", 2), ("p90", 10), ("p99", 100), ("p99.9", 1000), ("p99.99", 10000)]
        latency = [Series(name=label, points=[(at, median_round(each)["latency_ns"][share]) for share, at in shares])
                   for label, each in results.items()]
        time = [Series(name=label, points=[((i + 1) / 10, count * 10) for i, count in enumerate(median_round(each)["series"][:-1])])
                for label, each in results.items()]
        path = target / f"compare-{name}.svg"
        draw(programs, path, title, [
            {"title": "latency by percentile", "x": {"label": "share of requests", "log": True, "ticks": [
                (2, "50 %"), (10, "90 %"), (100, "99 %"), (1000, "99.9 %"), (10000, "99.99 %")]},
             "y": {"label": "latency", "log": True, "unit": "ns"}, "series": latency},
            {"title": "throughput over time", "x": {"label": "seconds"}, "y": {"label": "records/s", "log": True},
             "series": time}])
        written.append(f"![{title}]({path})")
    return "\n\n".join(written)


def chosen_rows(arguments: argparse.Namespace) -> list[Row]:
    return [row for row in ROWS if not arguments.only or row.name in arguments.only]


def report(arguments: argparse.Namespace, programs: Programs, found: list[System], missing: list[str], folder: str) -> str:
    about = machine(ROOT)
    versions = [text for text in (first_line("redis-server", "--version"), first_line("nats-server", "--version")) if text]
    rows = chosen_rows(arguments)
    all_results: dict[str, Results] = {}
    for row in rows:
        with tempfile.TemporaryDirectory(dir=folder) as of_row:
            all_results[row.name] = measure_row(programs, found, row, arguments.rounds, arguments.duration, of_row)
    raw = [measure(programs, None, "raw-sync", "--dir", folder, "--duration", arguments.duration)[0]
           for _ in range(arguments.rounds)]
    rates = [each["writes_per_second"] for each in raw]
    parts = [f"Measured on {about} {'; '.join(versions)}. {arguments.rounds} rounds of {arguments.duration:g} s, all systems in "
             f"turn in each; rates are medians, times those of the median round, records 100 B unless said. The disk alone, 4 KiB "
             f"writes one after the other: {statistics.median(rates):,.0f}/s ({min(rates):,.0f} – {max(rates):,.0f}).\n"]
    if busy_at_start:
        parts.append("**The machine was busy with something else: these are not its numbers.**\n")
    if any(label.startswith("redis") for label, _, _ in found):
        parts.append("Redis did not rewrite its append-only file meanwhile (`auto-aof-rewrite-percentage 0`).\n")
    if missing:
        parts.append(f"Not installed here, so not compared: {', '.join(missing)}.\n")
    parts += [table(row, all_results[row.name], found, all_results) for row in rows if "walrusd" in all_results[row.name]]
    parts.append(lone_writer_goal(all_results, raw))
    parts.append(plots(programs, all_results, pathlib.Path(arguments.directory, "plots")))
    return "\n".join(part for part in parts if part)


def against(arguments: argparse.Namespace, programs: Programs, folder: str) -> str:
    """This walrusd beside another build of it. They take turns in going first."""
    other = {**programs, "walrusd": arguments.against}
    found = [System("walrusd", lambda place: Walrus(place, programs), "yes"),
             System(OTHER, lambda place: Walrus(place, other), "yes")]
    lines = ["| row | this walrusd, records/s | the other | ratio: median of the rounds (least – most) |", "|---|---|---|---|"]
    for row in chosen_rows(arguments):
        with tempfile.TemporaryDirectory(dir=folder) as of_row:
            rounds = [measure_row(programs, found[::-1] if number % 2 else found, row, 1, arguments.duration, of_row)
                      for number in range(arguments.rounds)]
        if any(len(each) < len(found) for each in rounds):
            sys.exit(f"{row.name}: a server did not take part in every round")
        own, others = ([rate(each[label]) for each in rounds] for label in ("walrusd", OTHER))
        ratios = [mine / theirs for mine, theirs in zip(own, others)]
        lines.append(f"| {row.name} | {statistics.median(own):,.0f} | {statistics.median(others):,.0f} | "
                     f"{statistics.median(ratios):.2f} ({min(ratios):.2f} – {max(ratios):.2f}) |")
    return "\n".join(lines)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench compare")
    parser.add_argument("--programs", nargs=2, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=3, help="of everything (3)")
    parser.add_argument("--duration", type=float, default=4, help="measured seconds each (4)")
    parser.add_argument("--only", type=lambda text: text.split(","), help=f"rows: {', '.join(row.name for row in ROWS)}")
    parser.add_argument("--against", metavar="WALRUSD", help="compare with this other walrusd alone")
    arguments = parser.parse_args()
    unknown = set(arguments.only or []) - {row.name for row in ROWS}
    if unknown:
        parser.error(f"no such row: {', '.join(sorted(unknown))}")
    programs = {pathlib.Path(path).name: path for path in arguments.programs}
    if busy_at_start:
        print("the machine is busy: the figures will not be its own", file=sys.stderr)
    with tempfile.TemporaryDirectory(dir=arguments.directory, prefix="bench-compare-") as folder:
        if arguments.against:
            text = against(arguments, programs, folder)
        else:
            text = report(arguments, programs, *systems(programs), folder)
    print(text)


busy_at_start = busy()

if __name__ == "__main__":
    main()
