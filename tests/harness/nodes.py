"""Real nodes of any version of walrusd, and a client of the text protocol."""

import functools
import json
import os
import pathlib
import socket
import struct
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools/dev"))
from launch import servers

Trouble, hold_port = servers.Trouble, servers.hold_port
until = functools.partial(servers.until, seconds=90)


class Node:
    def __init__(self, number, folder):
        self.number, self.folder, self.process = number, folder, None
        self.held = [hold_port() for _ in range(4)]
        self.port, self.raft_port, self.kafka_port, self.admin_port = (held.getsockname()[1] for held in self.held)

    def start(self, program, first, flags=("--log-level", "warn"), errors=None):
        join = [] if first is self else ["--join", f"127.0.0.1:{first.raft_port}"]
        shards = [] if "--shards" in flags else ["--shards", "2"]
        checks = [] if "--monitor-check-ms" in flags else ["--monitor-check-ms", "500"]
        command = servers.walrusd_command(program, self.folder, self.port, self.raft_port, "--node-id", str(self.number),
                                          *checks, *shards, *join, *flags)
        # The clusters of one test share its folder. Released versions would refuse the flag.
        shares_folder = first is self and any(path.name != f"node_{self.number}" for path in pathlib.Path(self.folder).glob("node_*"))
        variables = {"WALRUS_START_EMPTY": "true"} if shares_folder and "--join" not in flags else {}
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stderr=errors, env=os.environ | variables)

    def metrics(self):
        reply = Client([self]).once("METRICS")
        return json.loads(reply[3:]) if reply.startswith(b"OK") else {}

    def wait_until_ready(self):
        until(lambda: (told := self.metrics()).get("leader_id") and told["voters"] == 3, f"node {self.number} is ready")


def start_all(nodes, program, kafka=False, flags=()):
    for node in nodes:
        node.start(program, nodes[0], ["--log-level", "warn", *flags, *(["--kafka-port", str(node.kafka_port)] if kafka else [])])
    for node in nodes:
        node.wait_until_ready()


def stop_all(nodes, signal):
    for node in nodes:
        node.process.send_signal(signal)
    return [node.process.wait() for node in nodes]


def after_headers(body, at):
    count, = struct.unpack_from("<H", body, at)
    at += 2
    for length in ("<H", "<I") * count:
        at += struct.calcsize(length) + struct.unpack_from(length, body, at)[0]
    return at


class Client:
    def __init__(self, nodes):
        self.ports, self.stream = [node.port for node in nodes], None

    def once(self, text, body=b""):
        """The reply; after an error the next node is asked."""
        try:
            if not self.stream:
                with socket.create_connection(("127.0.0.1", self.ports[0]), 20) as connection:
                    self.stream = connection.makefile("rwb")
            request = text.encode() + body
            self.stream.write(struct.pack("<I", len(request)) + request)
            self.stream.flush()
            reply = self.stream.read(*struct.unpack("<I", self.stream.read(4)))
        except (OSError, struct.error):
            reply = b"ERR no answer"
        if reply.startswith(b"ERR"):
            self.ports, self.stream = self.ports[1:] + self.ports[:1], None
        return reply

    def ask(self, text, body=b""):
        """Repeats the request until the reply is OK, and returns what follows the OK."""
        return until(lambda: (reply := self.once(text, body)).startswith(b"OK") and reply, text)[3:]

    def write_once(self, topic, producer, sequence):
        """The record is its sequence number. Returns its offset."""
        value = str(sequence).encode()
        return int(self.ask(f"MPUT {topic} 1 producer={producer}:{sequence}\n", struct.pack("<IB", len(value) + 1, 0) + value))

    def records(self, text):
        """Offsets and values, which are numbers, of a FETCH, READ or LEASE."""
        body, at, found = self.ask(text).partition(b"\n")[2], 0, []
        while at < len(body):
            at += 4 if text.startswith("LEASE") else 0
            size, flags, offset = struct.unpack_from("<IBQ", body, at)
            value = after_headers(body, at + 21) if flags & 4 else at + 21
            found.append((offset, int(body[value:at + 4 + size])))
            at += 4 + size
        return found

    def values(self, topic, start=0):
        found = []
        while more := self.records(f"FETCH {topic} {start + len(found)}"):
            found += [value for _, value in more]
        return found
