"""Real file systems that Walrus alone has filled. Each node has a tmpfs, in a mount namespace that outlives its process."""

import json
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

    def run_node(self, node, first):
        with open(self.folder / f"log{node.number}", "a") as log:
            node.start(node.program, first, ["--shards", "2"], log)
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
        refusals = 0
        while refusals < 200:
            reply = client.once("PUT filler ", value)
            refusals = refusals + 1 if b"disk full" in reply else 0
        return nodes, client

    def segments(self, node):
        return len(json.loads(self.cli(node, "topic", "describe", "filler", "--json"))["segments"])

    def only_writers_are_refused(self, nodes, client, value):
        until(lambda: 2 * [each["trouble"] for each in nodes[0].metrics()["nodes"]].count("disk full") > len(nodes), "most are full")
        self.assertIn(b"disk full", client.once("REGISTER more"))
        # A node that writes its log out to the segment files wins a little space, and takes a few more records.
        for _ in range(20):
            before = self.segments(nodes[0])
            reply = next((reply for _ in range(500) if b"disk full" not in (reply := client.once("PUT filler ", value))), None)
            if reply != b"OK":
                break
        self.assertIsNone(reply, "500 writes in a row are refused")
        self.assertLessEqual(self.segments(nodes[0]), before + 1, "only a large open segment is sealed")
        status = self.try_cli(nodes[0], "status")
        self.assertEqual(status.returncode, 1)
        self.assertRegex(status.stdout, r"cannot be written to \([^)]*filler.*Trim or delete a topic")
        client.ask("COMMIT kept readers 1")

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
        self.assertIn("All is well.", self.cli(nodes[0], "status", "--wait", "60"))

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
