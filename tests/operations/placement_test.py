"""A drain keeps what has nowhere to go, drain and remove ask first, and each topic's leaders stay even."""

import collections
import json
import os
import pty
import subprocess

from node_case import WALRUS_CLI, NodeCase
from nodes import Client, until


class Placement(NodeCase):
    def setUp(self):
        super().setUp()
        self.nodes = self.start_cluster(3, "--shards", "1")
        self.first, self.client = self.nodes[0], Client(self.nodes)

    def segments(self, partition):
        return json.loads(self.client.ask(f"STATE {partition}"))["segments"]

    def restart(self, node):
        node.process.terminate()
        node.process.wait()
        self.launch(node, "--shards", "1", first=self.first)
        self.cli(node, "status", "--wait", "60")

    def at_terminal(self, typed, *words):
        """Returns the exit code, and what the terminal shows."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        os.write(ours, typed)
        done = subprocess.run([WALRUS_CLI, "--addr", f"127.0.0.1:{self.first.port}", *words], stdin=theirs, stdout=theirs, stderr=theirs,
                              timeout=60, env={"HOME": self.folder})
        os.write(theirs, b"the end")
        shown = b""
        while not shown.endswith(b"the end"):
            shown += os.read(ours, 4096)
        return done.returncode, shown.decode()

    def test_a_drained_node_keeps_its_replicas_until_another_can_take_them(self):
        self.client.ask("REGISTER orders segment_entries=2")
        for value in range(5):
            self.client.ask(f"PUT orders {value}")
        self.cli(self.first, "status", "--wait", "60")
        idle = self.try_cli(self.first, "node", "drain", "3", "--cancel")
        self.assertEqual((idle.stdout, idle.stderr), ("OK\n", "nothing was changed: node 3 is not being drained\n"))
        self.assertIn("Replicas that stay", str(json.loads(self.cli(self.first, "node", "drain", "3", "--dry-run", "--json"))["effects"]))
        self.assertNotIn("_shared", self.at_terminal(b"", "group", "list", "orders")[1])
        self.assertRegex(self.at_terminal(b"", "topic", "trim", "orders", "0")[1], r"before that position\s+the end")
        code, shown = self.at_terminal(b"y\n", "node", "drain", "3")
        self.assertEqual(code, 0)
        self.assertIn("Replicas that stay on the node", shown)
        self.assertIn("draining: false -> true", shown)
        self.assertEqual(json.loads(self.cli(self.first, "node", "drain", "3", "--json")), {"changes": []})
        until(lambda: "Node 3 is drained" in self.try_cli(self.first, "status").stdout, "status names the node")
        self.restart(self.nodes[2])
        for value in range(5, 10):
            self.client.ask(f"PUT orders {value}")
        until(lambda: "up, drained" in self.cli(self.first, "node", "list"), "nothing is left to move")
        until(lambda: all(sorted(one["replicas"]) == [1, 2, 3] for one in self.segments("orders")), "all segments have three replicas")

        code, shown = self.at_terminal(b"\n", "node", "remove", "3")
        self.assertEqual(code, 1)
        self.assertIn("survives no failure", shown)
        self.start("--shards", "1", number=4, first=self.first)
        until(lambda: all(sorted(one["replicas"]) == [1, 2, 4] for one in self.segments("orders")), "they have moved")
        removed, = json.loads(self.cli(self.first, "node", "remove", "3", "--json"))["changes"]
        self.assertEqual((removed["action"], removed["subject"]), ("delete", "node 3"))
        self.await_exit(self.nodes[2], 4)
        self.assertEqual(self.client.values("orders"), list(range(10)))

    def test_each_topic_is_even_after_a_rolling_restart(self):
        def is_even(topic):
            leaders = [self.segments(f"{topic}#{index}" if index else topic)[-1]["leader_node"] for index in range(6)]
            return collections.Counter(leaders) == {1: 2, 2: 2, 3: 2}

        for topic in "abcdefgh":
            self.client.ask(f"REGISTER {topic} partitions=6")
        for node in self.nodes:
            self.restart(node)
        until(lambda: all(map(is_even, "abcdefgh")), "each node leads two partitions of each topic")
