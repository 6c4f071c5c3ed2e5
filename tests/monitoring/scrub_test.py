"""`walrus-cli scrub`, `status` and `inspect --verify` on real nodes with damaged files."""

import json
import signal

from node_case import ROOT_PASSWORD, NodeCase
from nodes import Client, until
from scraping import get


def flip(path, position):
    with open(path, "r+b") as file:
        file.seek(position)
        byte = file.read(1)[0]
        file.seek(position)
        file.write(bytes([byte ^ 1]))


class Scrub(NodeCase):
    def directory(self, node):
        return next(self.folder.rglob(f"node_{node.number}"))

    def first_segment(self, node, asked):
        """The first segment of a new topic `logs`, sealed and written out."""
        self.cli(asked, "topic", "create", "logs", "segment_entries=10")
        for number in range(12):
            self.cli(asked, "put", "logs", str(number).ljust(1000, "x"))
        return until(lambda: next(self.directory(node).glob("topics/*/0.idx"), None), "it is complete").with_suffix(".log")

    def test_the_scrub_and_inspect_find_the_same_files(self):
        node = self.start()
        self.assertRegex(self.cli(node, "status", "--wait", "30"), r"LAST SCRUB\n.* never\n")
        segment = self.first_segment(node, node)
        self.assertIn("no damage", self.cli(node, "scrub", "--wait"))
        self.assertRegex(self.cli(node, "scrub", "--wait", "--json"), r'^{"ok":true,"nodes":\[{"node_id":1,.*no damage"}]}\n$')
        self.assertRegex(self.cli(node, "status"), r"LAST SCRUB\n.* 20\d\d-")
        directory = self.directory(node)
        files = [directory / "identity", directory / "raft/vote", max(directory.glob("raft/log-*")), segment]
        for path in files:
            flip(path, 30 if path.name != "vote" else 10)
        scrub = self.try_cli(node, "scrub", "--wait")
        self.assertEqual((scrub.returncode, "damaged files: 4" in scrub.stdout), (1, True), scrub.stdout)
        status = self.try_cli(node, "status").stdout
        self.assertRegex(status, r"1 partition cannot be read in full \(logs\).*topic trim")
        self.assertNotIn("the next start reads", status, "the other files are written anew")
        self.assertEqual(self.try_cli(node, "scrub", "--wait").returncode, 1)

        node.process.kill()
        node.process.wait()
        files[2] = max(directory.glob("raft/log-*"))
        for path in files[:-1]:
            flip(path, 30 if path.name != "vote" else 10)
        inspect = self.try_cli(node, "inspect", directory, "--verify")
        self.assertEqual(inspect.returncode, 1)
        for path in files:
            self.assertIn(f"damage: {path}", inspect.stdout)

    def test_a_client_sees_only_the_names_of_its_topics(self):
        node = self.start_secured()
        flip(self.first_segment(node, node), 500)
        self.assertEqual(self.try_cli(node, "scrub", "--wait").returncode, 1)
        self.cli(node, "user", "add", "watcher", stdin=ROOT_PASSWORD)
        self.cli(node, "acl", "add", "watcher", "describe", "cluster")
        watcher = ["--user", "watcher", "--password-file", self.folder / "password"]
        until(lambda: "(logs)" in self.try_cli(node, "top", "--once").stdout, "the figures of `top`, which are cached, have the damage")
        for command in ["status"], ["metrics"], ["top", "--once"]:
            self.assertIn("(logs)", self.try_cli(node, *command).stdout)
            shown = self.try_cli(node, *command, login=watcher).stdout
            self.assertIn("1 partition cannot be read in full", shown)
            self.assertNotIn("logs", shown)
        self.assertIn("not allowed", self.try_cli(node, "scrub", login=watcher).stderr)

    def test_another_nodes_damage_does_not_keep_a_node_from_being_ready(self):
        first = self.start()
        flip(self.first_segment(first, first), 500)
        second = self.start(number=2, first=first)
        until(lambda: get(second.admin_port, "/readyz?replicas")[0] == 200, "the new node is ready")
        self.assertIn("node 1: 1 partition cannot be read in full (logs)", self.try_cli(second, "status").stdout)
        self.assertIn('walrus_partition_problem{kind="unreadable",partition="logs"} 1',
                      until(lambda: "partition_problem{" in (text := get(first.admin_port, "/metrics")[1]) and text, "the gauge"))

    def test_without_a_majority_status_names_the_newest_log_also_of_a_restarted_node(self):
        nodes = self.start_cluster(5)
        Client(nodes).ask("REGISTER logs")
        self.freeze(nodes[4])
        Client(nodes[:3]).ask("REGISTER later")
        until(lambda: nodes[3].metrics()["topics"] == 2, "node 4 has the topic")
        for node in nodes:
            node.process.send_signal(signal.SIGKILL)
            node.process.wait()
        for node in nodes[3:]:
            self.launch(node, first=nodes[0])
        until(lambda: all(node.metrics() for node in nodes[3:]), "they answer")
        status = self.try_cli(nodes[3], "status", "--json", host=f"127.0.0.1:{nodes[4].port},127.0.0.1")
        self.assertIn("node 4 has the newest Raft log", json.loads(status.stdout)["newest_log"])
        self.assertNotIn("0 topics", self.try_cli(nodes[4], "status").stdout)
