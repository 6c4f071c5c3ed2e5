"""What compaction does for the disk: it frees a full one, and erased values leave every file."""

import json
import os
import pathlib
import struct
import subprocess

from node_case import WALRUSD, NodeCase
from nodes import Client, until

DISK_BYTES = 256 << 20


def put(client, key, value):
    body = struct.pack("<BI", 2 if value is not None else 10, len(key)) + key + (value or b"")
    return client.once("MPUT t 1\n", struct.pack("<I", len(body)) + body)


def has(path, value):
    try:
        return path.is_file() and value in path.read_bytes()
    except FileNotFoundError:
        return False


class CompactionAndSpace(NodeCase):
    def on_small_disk(self, number, first=None):
        """The node has a file system in a mount namespace of its own."""
        node = self.node(number)
        node.folder = self.folder / f"disk{number}"
        node.folder.mkdir()
        program = self.folder / f"start{number}"
        program.write_text(f"#!/bin/sh\nexec unshare -rm sh -ec 'mount -t tmpfs -o size={DISK_BYTES} none \"$0\"; "
                           f"exec setpriv --pdeathsig KILL \"$@\"' '{node.folder}' '{WALRUSD}' \"$@\"\n")
        program.chmod(0o755)
        with open(self.folder / f"log{number}", "w") as log:
            node.start(program, first or node, ["--shards", "1"], log)
        self.addCleanup(self.end, node, node.process)
        return node

    def fill_and_compact(self, size, keys, ballast=False):
        if subprocess.run(["unshare", "-rm", "mount", "-t", "tmpfs", "none", self.folder], capture_output=True).returncode != 0:
            self.skipTest("SKIPPED: this user may not mount a file system in a namespace")
        nodes = [self.on_small_disk(1)]
        nodes += [self.on_small_disk(number, nodes[0]) for number in range(2, size + 1)]
        until(lambda: all(node.metrics().get("voters") == size for node in nodes), "all nodes vote")
        client, latest, number = Client(nodes), {}, 0
        client.ask("REGISTER t cleanup.policy=compact min.compaction.lag.ms=3600000 segment.bytes=16000000")
        while number < (1000 if ballast else DISK_BYTES // 50_000):
            key, value = str(number % keys).encode(), str(number).encode().ljust(50_000)
            if not (reply := put(client, key, value)).startswith(b"OK"):
                self.assertLess(min(node.metrics()["disk_free_bytes"] for node in nodes), DISK_BYTES / 4, reply)
                break
            latest[key], number = number, number + 1
        for node in nodes if ballast else []:
            with open(f"/proc/{node.process.pid}/root{node.folder}/ballast", "wb") as file:
                # In steps, because the node still writes in the background.
                while (excess := node.metrics()["disk_free_bytes"] - 9_000_000) > 0:
                    os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), min(excess, 1 << 20))
        until(lambda: any(each["trouble"] == "disk full" for each in nodes[0].metrics()["nodes"]), "a node is degraded")

        client.ask("ALTER t min.compaction.lag.ms=0")
        freed = 40 << 20 if ballast else DISK_BYTES / 4
        until(lambda: min(node.metrics()["disk_free_bytes"] for node in nodes) > freed, "space is freed")
        until(lambda: put(client, b"last", b"0").startswith(b"OK"), "writers go on")
        exported = self.cli(nodes[0], "tail", "t", "--from", "earliest", "--json")
        found = {record["key"].encode(): int(record["value"]) for record in map(json.loads, exported.splitlines())}
        self.assertEqual({key: found[key] >= value for key, value in latest.items()}, dict.fromkeys(latest, True))

    def test_a_lone_node_that_writers_have_filled(self):
        self.fill_and_compact(1, keys=100)

    def test_three_nodes_that_writers_have_filled(self):
        self.fill_and_compact(3, keys=100)

    def test_a_disk_that_something_else_has_filled(self):
        self.fill_and_compact(1, keys=3, ballast=True)

    def test_an_erased_value_leaves_every_file_of_every_node(self):
        client = Client(self.start_cluster(3))
        client.ask("REGISTER t cleanup.policy=compact max.compaction.lag.ms=1000")
        for value in b"PERSONAL DATA", None:
            until(lambda: put(client, b"ann", value).startswith(b"OK"), "a write")
        files = pathlib.Path(self.folder).rglob
        self.assertTrue(any(has(path, b"PERSONAL DATA") for path in files("*.wal")))
        until(lambda: not any(has(path, b"PERSONAL DATA") for path in files("*")), "no file has the value")
