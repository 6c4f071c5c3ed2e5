#!/usr/bin/env python3
"""Three nodes on this machine, every OK synced on a quorum: what PUTs they take, as Markdown.

Through the leader, through a follower, and into a topic with one replica on the same nodes (what replication costs).
Called by `./dev bench cluster`; needs walrusd, walrus-cli and walrus-bench of one build.
"""
import argparse
import csv
import io
import json
import os
import pathlib
import subprocess
import sys
from typing import Any

from launch.clusters import WalrusNode, walrus_nodes
from launch.servers import Programs, ask, until

LOADS = [(1, 1), (64, 1), (16, 64)]  # connections, depth


class Cluster:
    def __init__(self, programs: Programs, nodes: list[WalrusNode]) -> None:
        self.programs = programs
        self.clients = [node.port for node in nodes]

    def ask(self, index: int, *words: str) -> Any:
        """What walrus-cli prints; parsed, if that is JSON."""
        answer = subprocess.run([self.programs["walrus-cli"], "--addr", f"127.0.0.1:{self.clients[index]}", *words],
                                capture_output=True, text=True, check=False)
        if answer.returncode != 0:
            raise LookupError(answer.stderr)
        return json.loads(answer.stdout) if answer.stdout.startswith("{") else answer.stdout

    def make_topic(self, name: str, replicas: int) -> None:
        """Only partition 0 is written. With one partition for each node it keeps its leader when a segment is full."""
        if ask(self.clients[0], f"REGISTER {name} replicas={replicas} partitions=3") != "OK":
            sys.exit(f"cannot register {name}")
        until(lambda: ask(self.clients[0], f"STATE {name}").startswith("OK"), f"{name} has a leader")
        segment = self.ask(0, "state", name)["segments"][0]
        if len(segment["replicas"]) != replicas:
            sys.exit(f"{name} has {len(segment['replicas'])} replicas in place of {replicas}")

    def leader_of(self, name: str) -> int:
        """The index of the node that leads partition 0."""
        return int(self.ask(0, "state", name)["segments"][-1]["leader_node"]) - 1

    def put(self, index: int, prefix: str, connections: int, depth: int, size: int, seconds: float) -> dict[str, str]:
        command = [self.programs["walrus-bench"], "put", "--addr", f"127.0.0.1:{self.clients[index]}", "-c",
                   str(connections), "-d", str(depth), "-s", str(size), "--topic-prefix", prefix, "--duration",
                   str(seconds), "--csv"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        row = next(csv.DictReader(io.StringIO(done.stdout)), None)
        if row is None:
            sys.exit(f"walrus-bench said: {done.stderr}")
        if done.returncode != 0:
            print(f"not all went well, look twice at the next row: {done.stderr.strip()} {row['errors']}", file=sys.stderr)
        return row


def as_ms(nanoseconds: str) -> str:
    return f"{float(nanoseconds) / 1e6:.2f}" if nanoseconds else "–"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], prog="./dev bench cluster")
    parser.add_argument("--programs", nargs=3, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--directory", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--duration", type=float, default=4, help="measured seconds of each row (4)")
    parser.add_argument("--size", type=int, default=100, help="bytes of a record (100)")
    arguments = parser.parse_args()
    programs = {pathlib.Path(path).name: path for path in arguments.programs}
    with walrus_nodes(arguments.directory, programs, 3) as nodes:
        report(Cluster(programs, nodes), arguments.size, arguments.duration)


def report(cluster: Cluster, size: int, seconds: float) -> None:
    cluster.make_topic("three-0", 3)
    cluster.make_topic("one-0", 1)
    ways = [("3", "the leader", "three", 0), ("3", "a follower", "three", 1), ("1", "the leader", "one", 0)]
    print(f"Three nodes, {os.cpu_count()} cores, load before the run {os.getloadavg()[0]:.2f}; records of {size} B.\n")
    print("| connections × requests in flight | replicas | sent to | records/s | p50, ms | p99, ms | p99.9, ms |")
    print("|---|---|---|---|---|---|---|")
    for connections, depth in LOADS:
        for replicas, way, prefix, after_leader in ways:
            leader = cluster.leader_of(f"{prefix}-0")
            row = cluster.put((leader + after_leader) % 3, prefix, connections, depth, size, seconds)
            if cluster.leader_of(f"{prefix}-0") != leader:
                print("the leader changed during the next row: measure again", file=sys.stderr)
            print(f"| {connections} × {depth} | {replicas} | {way} | {float(row['records_per_second']):,.0f} | "
                  f"{as_ms(row['p50_ns'])} | {as_ms(row['p99_ns'])} | {as_ms(row['p99.9_ns'])} |", flush=True)


if __name__ == "__main__":
    main()
