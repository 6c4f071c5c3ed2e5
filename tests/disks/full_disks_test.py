"""Real file systems that Walrus alone has filled. Each node has a tmpfs, in a mount namespace that outlives its process."""

import json
import os
import pathlib
import subprocess

from node_case import WALRUSD, NodeCase
from nodes import Client, until


class FullDisks(NodeCase):
    def setUp(self):
        super().setUp()
        if subprocess.run(["unshare", "-rm", "mount", "-t", "tmpfs", "none", self.folder], capture_output=True).returncode != 0:
            self.skipTest("SKIPPED: this user may not mount a file system in a namespace")

    def on_own_disk(self, number, options):
        node = self.node(number)
        node.folder = self.folder / f"disk{number}"
        node.folder.mkdir()
        mount = f"mount -t tmpfs -o {options} none '{node.folder}'; echo; read line"
        keeper = self.enterContext(subprocess.Popen(["unshare", "-rm", "sh", "-ec", mount], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.assertEqual(keeper.stdout.readline(), b"\n")
        node.program = self.folder / f"start{number}"
        node.program.write_text(f"#!/bin/sh\nexec nsenter -t {keeper.pid} -U -m --preserve-credentials "
                                f"setpriv --pdeathsig KILL '{WALRUSD}' \"$@\"\n")
        node.program.chmod(0o755)
        return node

    def run_node(self, node, first, *flags):
        with open(self.folder / f"log{node.number}", "a") as log:
            node.start(node.program, first, ["--shards", "2", "--kafka-port", str(node.kafka_port), *flags], log)
        self.addCleanup(self.end, node, node.process)

    def fill(self, size, options, segment_entries, value):
        nodes = [self.on_own_disk(number, options) for number in range(1, size + 1)]
        for node in nodes:
            self.run_node(node, nodes[0])
        until(lambda: all(node.metrics().get("voters") == size for node in nodes), "all nodes vote")
        client = Client(nodes)
        for topic in "filler", "kept":
            client.ask(f"REGISTER {topic} segment_entries={segment_entries}")
        client.ask("APPEND kept 1")
        client.ask("COMMIT kept readers 0")
        self.write_until_refused(client, value)
        return nodes, client

    def write_until_refused(self, client, value):
        refusals = 0
        while refusals < 200:
            reply = client.once("PUT filler ", value)
            refusals = refusals + 1 if b"disk full" in reply else 0

    def segments(self, node):
        return len(json.loads(self.cli(node, "topic", "describe", "filler", "--json"))["segments"])

    def only_writers_are_refused(self, nodes, client, value):
        until(lambda: 2 * [each["trouble"] for each in nodes[0].metrics()["nodes"]].count("disk full") > len(nodes), "most are full")
        self.assertIn(b"disk full", client.once("REGISTER more"))
        # A node wins space when it writes its log out, and megabytes when the log shrinks after 10 s without a write.
        for _ in range(20):
            before = self.segments(nodes[0])
            reply = next((reply for _ in range(500) if b"disk full" not in (reply := client.once("PUT filler ", value))), None)
            if reply != b"OK":
                break
            self.write_until_refused(client, value)
        self.assertIsNone(reply, "500 writes in a row are refused")
        self.assertLessEqual(self.segments(nodes[0]), before + 1, "only a large open segment is sealed")
        status = self.try_cli(nodes[0], "status")
        self.assertEqual(status.returncode, 1)
        self.assertRegex(status.stdout, r"cannot be written to \([^)]*filler.*Trim or delete a topic")
        client.ask("COMMIT kept readers 1")
        newcomer = ["kcat", "-b", f"127.0.0.1:{nodes[0].kafka_port}", "-G", "newcomer", "-o", "beginning", "-c", "1", "kept"]
        self.assertEqual(subprocess.run(newcomer, capture_output=True, timeout=60).stdout, b"1\n")

        for node in nodes:
            node.process.kill()
            node.process.wait()
        for node in nodes:
            self.run_node(node, nodes[0])
        for node in nodes:
            until(lambda: node.metrics().get("leader_id"), "it has started")
        self.assertEqual(client.values("kept"), [1])
        client.ask("DELETE filler")
        until(lambda: client.once("PUT kept 2").startswith(b"OK"), "writes resume")
        findings = json.loads(self.cli(nodes[0], "status", "--wait", "60", "--json"))["health"]["findings"]
        self.assertEqual([one for one in findings if one["kind"] != "inodes_nearly_gone"], [])  # 400 are few at any time

    def test_repair_leaves_space_for_writers_and_continues_when_there_is_more(self):
        nodes = [self.on_own_disk(number, "size=512m") for number in range(1, 5)]
        for node in nodes:
            self.run_node(node, nodes[0], "--repair-grace-s", "1")
        until(lambda: all(node.metrics().get("voters") == 4 for node in nodes), "all nodes vote")
        *others, lost = nodes
        client = Client(others)
        client.ask("REGISTER kept segment_entries=2")
        written = []

        def each_other_lacks_a_segment_of_the_lost_node():  # a node that seems slow is left out of new segments for a while
            for _ in range(24):
                written.append(len(written))
                client.ask(f"PUT kept {written[-1]}")
            sealed = json.loads(self.cli(lost, "topic", "describe", "kept", "--json"))["segments"][:-1]
            return {node for segment in sealed for node in {1, 2, 3, 4} - set(segment["replicas"])} >= {1, 2, 3}

        until(each_other_lacks_a_segment_of_the_lost_node, "the segments are spread")
        self.cli(lost, "status", "--wait", "60")
        ballast = [pathlib.Path(f"/proc/{node.process.pid}/root{node.folder}/ballast") for node in others]
        for path in ballast:  # leaves the reserve of 28 MiB, and 13 % of the volume
            with open(path, "wb") as file:
                disk = os.fstatvfs(file.fileno())
                os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - (96 << 20))
        until(lambda: "may have space for only 0 %" in self.cli(lost, "node", "drain", "4", "--dry-run"), "the preview warns")
        until(lambda: "4 is lost, the other disks may lack the space" in self.try_cli(lost, "status").stdout, "status warns")
        lost.process.kill()
        until(lambda: self.try_cli(others[0], "status").stdout.count("to leave disk space for writers") == 3, "each node says so")
        client.ask(f"PUT kept {len(written)}")
        self.assertEqual(others[0].metrics()["partitions_short_of_copies"], 1)
        for path in ballast:
            path.unlink()
        until(lambda: others[0].metrics()["partitions_short_of_copies"] == 0, "the replicas are made")
        self.assertNotIn("to leave disk space", self.try_cli(others[0], "status").stdout)
        self.assertEqual(client.values("kept"), [*written, len(written)])

    def test_one_node(self):
        value = bytes(60_000)
        self.only_writers_are_refused(*self.fill(1, "size=96m", 100, value), value)

    def test_three_nodes(self):
        value = bytes(60_000)
        self.only_writers_are_refused(*self.fill(3, "size=96m", 100, value), value)

    def test_one_node_without_inodes(self):
        self.only_writers_are_refused(*self.fill(1, "size=256m,nr_inodes=400", 1, b"x"), b"x")

    def test_three_nodes_without_inodes(self):
        self.only_writers_are_refused(*self.fill(3, "size=256m,nr_inodes=400", 1, b"x"), b"x")
