#!/usr/bin/env python3
"""Runs default clients through the lasting faults of cases.py (README.md); called by `./dev chaos --links`."""
import argparse
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from types import SimpleNamespace

import ecosystem
from cases import CASES, SAMPLE
from clusters import Cluster, Kafka, Walrus, fetch_kafka
from launch.servers import SKIPPED_STATUS, Trouble
from ledger import KINDS, Ledger
from network import Network, leave_machine_network

# The language in tests/ecosystem, how to build the program, and how to run it.
PROGRAMS = {
    "librdkafka": ("python", "true", "python3 steady.py"),
    "java": ("java", "javac -proc:none -cp jars/* -d classes Steady.java",
             "java -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp jars/*:classes Steady"),
    "franz-go": ("go", "go build -o bin/ ./steady", "bin/steady"),
}
TIMEOUT = 120  # seconds for each step on a healthy cluster
WARM_UP = 5  # seconds; franz-go asks for no metadata so soon after its start


class Clients:
    """The process of one library, with a topic of its own."""

    def __init__(self, name: str, cluster: Cluster, stack: contextlib.ExitStack) -> None:
        self.name, self.ledger, self.unread = name, Ledger(), b""
        count, chosen = len(cluster.network.hosts), cluster.chosen
        cluster.create(name, share_group=f"{name}-share")
        cluster.create(f"{name}-transactions")
        roles = ["write=-", f"share={name}-share", *(f"read={each}" for each in cluster.names_at_each_node(f"{name}-group", 0)),
                 *(f"transact={each}" for each in cluster.names_at_each_node(f"{name}-id", 1))]
        self.series = count * (count + 4)  # each group reads each partition
        variables = {"BOOTSTRAP": cluster.bootstrap, "TOPIC": name, "PARTITIONS": str(count), "PROTOCOL": chosen.protocol,
                     "CA": str(cluster.folder / "ca.crt") if chosen.tls else ""}
        with open(cluster.folder / f"{name}.out", "ab") as output, open(cluster.folder / f"{name}.err", "ab") as errors:
            process = subprocess.Popen([*PROGRAMS[name][2].split(), *roles], cwd=chosen.folders[name], env=os.environ | variables,
                                       stdin=subprocess.PIPE, stdout=output, stderr=errors)
        stack.enter_context(process)
        stack.callback(process.kill)
        self.input = stack.enter_context(open(cluster.folder / f"{name}.out", "rb"))

    def catch_up(self) -> Ledger:
        *lines, self.unread = (self.unread + self.input.read()).split(b"\n")
        for line in lines:
            if line[:1].isdigit():
                self.ledger.add(line.decode(errors="replace"))
        return self.ledger


def wait_for(condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + TIMEOUT
    while not (met := condition()) and time.monotonic() < deadline:
        time.sleep(0.3)
    return met


def all_work(clients: list[Clients]) -> bool:
    since = time.time()
    wait_for(lambda: all(each.catch_up().served_since(since) == each.series or each.ledger.faults for each in clients))
    return all(each.ledger.served_since(since) == each.series for each in clients)


def run_case(name: str, chosen: argparse.Namespace, folder: pathlib.Path, stack: contextlib.ExitStack) -> list[str]:
    """What went wrong."""
    case = CASES[name]
    network = Network(case.nodes, folder, stack)
    cluster = (Kafka if chosen.against == "kafka" else Walrus)(network, folder, chosen, stack)
    cluster.start_all()
    clients = [Clients(client, cluster, stack) for client in chosen.folders]
    if not (all_work(clients) and all_work(clients)):
        return ["the clients do not work before the fault", *(fault for each in clients for fault in each.ledger.faults[:3])]
    time.sleep(WARM_UP)
    leader = cluster.quorum()["LeaderId"]
    nodes = {"leader": leader, **dict(zip("abcd", network.others(leader)))}
    scene = SimpleNamespace(network=network, cluster=cluster, end=time.monotonic() + chosen.seconds, **nodes)
    begin = time.time()
    print(f"{name}: {nodes}, from {time.strftime('%T', time.gmtime(begin))}.{int(begin % 1 * 1000):03}", flush=True)
    case.fault(scene)
    time.sleep(max(0, scene.end - time.monotonic()))
    end, findings = time.time(), cluster.findings()
    wrong = [f"node {host} has ended" for host, process in cluster.processes.items() if process.poll() is not None]
    if findings is not None and case.finding and not re.search(case.finding.format(**nodes), " ".join(findings), re.IGNORECASE):
        wrong.append(f"status does not name the fault: {findings}")
    written = [each.catch_up().written() for each in clients]
    network.heal()
    if not all_work(clients):
        wrong.append("the clients do not work again")
    wait_for(lambda: not any(any(each.catch_up().unread(records)) for each, records in zip(clients, written)))
    for each, records in zip(clients, written):
        pauses = each.ledger.pauses(begin, end)
        print(f"  {each.name:10}", *(f"{kind} {pauses[kind]:4.1f} s " for kind in KINDS), flush=True)
        wrong += [f"{each.name}: {text}" for text in (*each.ledger.faults[:3], *each.ledger.unread(records))]
        wrong += [f"{each.name}: {kind} pauses for {pause:.1f} s" for kind, pause in pauses.items()
                  if pause > chosen.limit + case.more_seconds]
    return wrong


def passes(name: str, chosen: argparse.Namespace) -> bool:
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"links-{name}-", dir=chosen.directory))
    with contextlib.ExitStack() as stack:
        wrong = run_case(name, chosen, folder, stack)
    if wrong or chosen.keep:
        print(*(f"  WRONG: {text[:500]}" for text in wrong), f"  logs: {folder}", sep="\n", flush=True)
    else:
        shutil.rmtree(folder)
    return not wrong


def prepare(chosen: argparse.Namespace) -> dict[str, pathlib.Path]:
    """The folders of the programs whose tools and packages can be had."""
    folders = {}
    for client in chosen.client or PROGRAMS:
        language, build, _ = PROGRAMS[client]
        try:
            folders[client] = ecosystem.prepare(language, chosen.directory)
        except Trouble as trouble:
            print(f"SKIPPED, NOT TESTED: {client}, {trouble}", flush=True)
            continue
        subprocess.run(build.split(), cwd=folders[client], check=True)
    if chosen.against == "kafka":
        fetch_kafka(chosen.directory)
    return folders


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev chaos --links", description="Whether default clients are served while a fault lasts.")
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"default: all of {', '.join(CASES)}")
    parser.add_argument("--sample", action="store_true", help="the cases of the full gate")
    parser.add_argument("--client", action="append", choices=list(PROGRAMS), help="only this one; may be repeated")
    parser.add_argument("--against", choices=["walrus", "kafka"], default="walrus")
    parser.add_argument("--seconds", type=int, default=15, help="of each fault (default: 15)")
    parser.add_argument("--limit", type=float, default=10, help="the longest pause that passes, in seconds (default: 10)")
    parser.add_argument("--protocol", choices=["classic", "consumer"], default="classic", help="of the groups")
    parser.add_argument("--tls", action="store_true", help="between nodes, and for clients; Walrus only")
    parser.add_argument("--shards", type=int, default=1, help="Walrus only (default: 1)")
    parser.add_argument("--keep", action="store_true", help="keep the logs of good cases, too")
    parser.add_argument("--directory", type=lambda text: pathlib.Path(text).resolve(), required=True, help=argparse.SUPPRESS)
    parser.add_argument("--walrusd", type=os.path.abspath, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--walrus-cli", type=os.path.abspath, required=True, help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    if unknown := set(chosen.cases) - set(CASES):
        parser.error(f"no such case: {', '.join(unknown)}")
    if chosen.against == "kafka" and (chosen.tls or chosen.sample or chosen.shards != 1):
        parser.error("--tls, --sample and --shards are for Walrus only")
    if chosen.sample and chosen.cases:
        parser.error("--sample takes no cases")
    return chosen


def main() -> int:
    chosen = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the nodes and the clients, too
    chosen.directory.mkdir(parents=True, exist_ok=True)
    chosen.folders = prepare(chosen)
    if not chosen.folders or not leave_machine_network():
        print("SKIPPED: nothing was tested: this needs root, and at least one client", file=sys.stderr)
        return SKIPPED_STATUS
    runs = SAMPLE if chosen.sample else [(name, {}) for name in chosen.cases or CASES]
    failed = [name for name, own in runs if not passes(name, argparse.Namespace(**vars(chosen) | own))]
    print(f"{len(runs) - len(failed)} of {len(runs)} cases have passed with {', '.join(chosen.folders)}", *failed, sep="\n  failed: ")
    return 1 if failed else SKIPPED_STATUS if len(chosen.folders) < len(set(chosen.client or PROGRAMS)) else 0


if __name__ == "__main__":
    sys.exit(main())
