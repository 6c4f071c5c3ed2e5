"""A start without the volume can be undone, and a copy of a cluster leaves its original alone."""

import json
import os
import shutil
import signal
import socket
import struct

from node_case import WALRUSD, NodeCase
from nodes import Client, until

PARTITIONS = "lone", "lone#1", "lone#2"


class VolumeMistakes(NodeCase):
    def setUp(self):
        super().setUp()
        self.nodes = self.start_cluster(3, "--shards", "1")
        self.client = Client(self.nodes[:1])
        self.client.ask("REGISTER lone replicas=1 partitions=3")
        for partition in PARTITIONS:
            self.client.ask(f"PUT {partition} 7")

    def kill(self, node):
        node.process.kill()
        node.process.wait()

    def start_on(self, node, folder):
        self.kill(node)
        node.folder = folder
        self.launch(node, "--shards", "1", first=self.nodes[0])

    def start_without_the_volume(self):
        self.start_on(self.nodes[2], self.folder / "not mounted")
        self.await_log(self.nodes[2], "Mount that volume")
        self.assertIn("Check that its volume is mounted", self.try_cli(self.nodes[0], "status").stdout)

    def test_the_right_volume_is_taken_back(self):
        self.start_without_the_volume()
        self.start_on(self.nodes[2], self.folder)
        self.assertEqual([self.client.values(partition) for partition in PARTITIONS], 3 * [[7]])

    def test_the_new_disk_joins_once_the_old_one_is_given_up(self):
        self.start_without_the_volume()
        preview = self.cli(self.nodes[0], "node", "remove", "3", "--dry-run")
        self.assertIn("on no other running node", preview)
        self.assertIn("the removal is refused, except with --lose-data", preview)
        self.assertIn("have not failed over, and wait for it", self.cli(self.nodes[0], "node", "drain", "3", "--dry-run"))
        self.cli(self.nodes[0], "node", "remove", "3", "--lose-data")
        self.nodes[2].wait_until_ready()

    def test_readers_stop_before_a_lost_first_segment(self):
        def begins_on_node_3(topic):
            for value in range(3):
                self.client.ask(f"PUT {topic} {value}")
            first, second = json.loads(self.client.ask(f"STATE {topic}"))["segments"][:2]
            return (first["replicas"], second["replicas"] != [3]) == ([3], True)

        topics = [f"t{number}" for number in range(9)]
        for topic in topics:
            self.client.ask(f"REGISTER {topic} replicas=1 segment_entries=2")
        topic = next(filter(begins_on_node_3, topics))
        self.client.ask(f"COMMIT {topic} readers 1")
        self.kill(self.nodes[2])
        until(lambda: self.try_cli(self.nodes[0], "node", "remove", "3", "--lose-data").returncode == 0, "the node is removed")
        for node in self.nodes[:2]:  # the groups are opened anew
            self.start_on(node, self.folder)
        for request in f"READ {topic} readers", f"GET {topic}", f"FETCH {topic} 0":
            until(lambda: not (reply := self.client.once(request)).startswith(b"OK") and b"corrupt data" in reply, request)
        self.assertEqual(self.client.records(f"FETCH {topic} earliest"), [(2, 2)])
        self.assertRegex(self.cli(self.nodes[0], "topic", "describe", topic, "--segments"), r"\n *\d+ +lost +0 +2 ")
        self.cli(self.nodes[0], "topic", "trim", topic, "--before", "2", "--yes")
        self.assertEqual(self.client.records(f"READ {topic} readers"), [(2, 2)])

    def test_a_copy_does_not_call_the_original_even_after_a_restart(self):
        for node in self.nodes:
            self.kill(node)
            shutil.copytree(self.folder / f"node_{node.number}", self.folder / f"copy/node_{node.number}")
        self.start_on(self.nodes[0], self.folder)  # alone, so that it would follow any leader
        copies = [self.node(number) for number in (2, 3)]
        for topic in "first", "second":
            for copy in copies:
                copy.folder = self.folder / "copy"
                self.launch(copy, "--shards", "1", "--join", ",".join(f"127.0.0.1:{each.raft_port}" for each in copies))
            Client(copies).ask(f"REGISTER {topic}")
            for copy in copies:
                self.await_log(copy, "since this node may be a copy")
            self.assertNotIn(f":{self.nodes[0].port} ", self.try_cli(copies[0], "status").stdout)
            for copy in copies:
                self.kill(copy)
        for node in self.nodes[1:]:
            self.start_on(node, self.folder)
        self.cli(self.nodes[0], "status", "--wait", "60")
        self.assertEqual(self.nodes[0].metrics()["topics"], 1)

    def test_a_copy_does_not_call_an_address_that_only_a_later_snapshot_has(self):
        first, second, third = self.nodes
        self.kill(first)
        shutil.copytree(self.folder / "node_1", self.folder / "copy/node_1")
        self.launch(first, "--shards", "1", first=second).wait_until_ready()
        self.kill(third)
        moved = self.launch(self.node(3), "--shards", "1", first=second)
        until(lambda: f":{moved.raft_port}" in self.try_cli(second, "node", "list", "--json").stdout, "node 3 has moved")
        self.kill(second)
        shutil.copytree(self.folder / "node_2", self.folder / "copy/node_2")
        self.kill(first)
        copies = [self.node(number) for number in (1, 2)]
        for copy in copies:
            copy.folder = self.folder / "copy"
            self.launch(copy, "--shards", "1", "--restart-wait-s", "2",
                        "--join", ",".join(f"127.0.0.1:{each.raft_port}" for each in copies))
        self.await_log(copies[0], "Kafka clients can connect")
        self.assertIsNone(moved.metrics()["leader_id"])
        self.assertIn(f":{moved.raft_port}", (self.folder / "copy/node_1/former_addresses").read_text())

    def test_a_test_copy_and_its_original_refuse_each_other_at_any_address(self):
        for node in self.nodes:
            self.kill(node)
            shutil.copytree(self.folder / f"node_{node.number}", self.folder / f"copy/node_{node.number}")
        copies = [self.node(1), self.nodes[1]]  # the second has the address of its original
        join = ",".join(f"127.0.0.1:{each.raft_port}" for each in [*copies, self.nodes[2]])
        self.launch(self.nodes[2], "--shards", "1", first=self.nodes[1])
        for flags, topic in (["--test-copy", "trial"], "first"), ([], "second"):
            for copy in copies:
                copy.folder = self.folder / "copy"
                self.launch(copy, "--shards", "1", "--restart-wait-s", "2", "--join", join, *flags)
            Client(copies).ask(f"REGISTER {topic}")
            self.assertIsNone(self.nodes[2].metrics().get("leader_id"))
            for copy in copies:
                self.kill(copy)
        self.assertIsNone(self.nodes[2].process.poll())
        for node in self.nodes[:2]:
            self.start_on(node, self.folder)
        self.cli(self.nodes[0], "status", "--wait", "60")
        self.assertEqual(self.nodes[2].metrics()["topics"], 1)

    def test_the_original_is_not_marked_as_a_test_copy(self):
        self.kill(self.nodes[2])
        self.nodes[2].start(WALRUSD, self.nodes[0], ["--shards", "1", "--test-copy", "trial"])
        self.assertNotEqual(self.nodes[2].process.wait(60), 0)
        self.start_on(self.nodes[2], self.folder)
        self.cli(self.nodes[0], "status", "--wait", "60")

    def test_status_tells_a_test_copy_from_the_node_whose_address_it_has(self):
        self.kill(self.nodes[2])
        shutil.copytree(self.folder / "node_3", self.folder / "copy/node_3")
        self.nodes[2].folder = self.folder / "copy"
        self.launch(self.nodes[2], "--shards", "1", "--test-copy", "trial")
        until(lambda: "node 3 runs the test copy trial" in self.try_cli(self.nodes[0], "status").stdout, "status names the copy")

    def test_a_preview_promises_no_move_to_a_node_that_is_down(self):
        fourth = self.start("--shards", "1", number=4, first=self.nodes[0])
        self.kill(fourth)
        until(lambda: "Node 4 is down" in self.cli(self.nodes[0], "node", "drain", "1", "--dry-run"), "node 4 is down")
        self.cli(self.nodes[0], "topic", "create", "everywhere")
        self.assertIn("move only when a node that is down returns: 1.", self.cli(self.nodes[0], "node", "drain", "1", "--dry-run"))
        self.assertIn("while nodes are down: 1.", self.cli(self.nodes[0], "node", "remove", "1", "--dry-run"))

    def test_a_node_follows_a_leader_that_joined_while_it_was_down(self):
        self.kill(self.nodes[0])
        running = [*self.nodes[1:], self.start("--shards", "1", number=4, first=self.nodes[1])]
        until(lambda: running[2].metrics().get("voters") == 4, "node 4 votes")
        for node in running:
            self.kill(node)
        for node in running:  # only node 4 stands for election
            timeout = "300" if node.number == 4 else "20000"
            self.launch(node, "--shards", "1", "--restart-wait-s", "1", "--election-timeout-ms", timeout, first=running[0])
        until(lambda: running[2].metrics().get("leader_id") == 4, "node 4 leads")
        self.await_log(self.launch(self.nodes[0], "--shards", "1"), "is ready")

    def test_a_new_node_may_take_a_former_address(self):
        for node in self.nodes:
            self.kill(node)
        moved = [self.node(number) for number in (1, 2, 3)]
        for node in moved:
            self.launch(node, "--shards", "1", "--join", ",".join(f"127.0.0.1:{each.raft_port}" for each in moved))
        self.cli(moved[0], "status", "--wait", "60")
        added = self.node(4)
        added.raft_port = self.nodes[0].raft_port
        self.await_log(self.launch(added, "--shards", "1", first=moved[0]), "is ready")
        self.cli(moved[0], "status", "--wait", "60")

    def test_status_names_a_node_that_has_founded_its_own_cluster(self):
        self.kill(self.nodes[2])
        self.nodes[2].folder = self.folder / "not mounted"
        self.await_log(self.launch(self.nodes[2], "--shards", "1"), "is ready")
        self.assertIn("node 3 belongs to another cluster", self.try_cli(self.nodes[0], "status").stdout)

    def test_a_partial_copy_leads_no_client_and_no_new_node_to_the_original(self):
        for node in self.nodes:
            self.kill(node)
        copies = [self.node(number) for number in (1, 2)]
        for copy in copies:
            self.launch(copy, "--shards", "1", "--join", ",".join(f"127.0.0.1:{each.raft_port}" for each in copies))
        self.await_log(copies[0], "Kafka clients can connect")
        with socket.create_connection(("127.0.0.1", copies[0].kafka_port), 30) as kafka, kafka.makefile("rb") as replies:
            kafka.sendall(struct.pack(">ihhihi", 14, 3, 1, 1, 0, 0))  # Metadata v1, without topics
            brokers = replies.read(int.from_bytes(replies.read(4)))
        self.assertIn(b"127.0.0.1" + copies[0].kafka_port.to_bytes(4), brokers)
        for node in self.nodes:
            self.assertNotIn(b"127.0.0.1" + node.kafka_port.to_bytes(4), brokers)
        added = self.launch(self.node(4), "--shards", "1", first=copies[0])
        self.await_log(added, "without node 3")
        self.cli(copies[0], "node", "remove", "3", "--lose-data")
        added.wait_until_ready()

    def test_a_replaced_disk_is_refused_when_all_nodes_start_together(self):
        self.start_without_the_volume()
        self.cli(self.nodes[0], "node", "remove", "3", "--lose-data")
        self.nodes[2].wait_until_ready()
        for node in self.nodes:
            self.kill(node)
        self.nodes[2].folder = self.folder
        self.nodes[2].start(WALRUSD, self.nodes[0])
        self.addCleanup(self.kill, self.nodes[2])
        for node in self.nodes[:2]:
            self.launch(node, "--shards", "1", "--restart-wait-s", "2", first=self.nodes[0])
        self.assertEqual(self.nodes[2].process.wait(60), 4)

    def test_a_node_that_moves_may_name_a_member_by_an_alias(self):
        self.kill(self.nodes[2])
        moved = self.launch(self.node(3), "--shards", "1", "--join", f"localhost:{self.nodes[0].raft_port}")
        self.await_log(moved, "this node is no copy")
        self.assertEqual([Client([moved]).values(partition) for partition in PARTITIONS], 3 * [[7]])
        until(lambda: not (self.folder / "node_3/former_addresses").exists(), "the ban is deleted")

    def test_without_join_only_the_directory_itself_may_move(self):
        self.kill(self.nodes[2])
        shutil.copytree(self.folder / "node_3", self.folder / "copy/node_3")
        copy = self.node(3)
        copy.folder = self.folder / "copy"
        self.launch(copy, "--shards", "1")
        self.await_log(copy, "since this node may be a copy")
        self.assertNotIn(f":{copy.raft_port}", self.cli(self.nodes[0], "node", "list", "--json"))
        self.kill(copy)
        self.launch(self.node(3), "--shards", "1").wait_until_ready()


class CopyOfOneNode(NodeCase):
    def test_it_leaves_the_log_and_the_bucket_of_its_original_alone(self):
        bucket = self.folder / "bucket"
        bucket.mkdir()
        flags = "--shards", "1", "--bucket", bucket, "--backup-interval-s", "1", "--wal-dir"
        original = self.start(*flags, self.folder / "wal")
        self.cli(original, "topic", "create", "logs", "segment_entries=1")
        self.cli(original, "put", "logs", "1")
        self.cli(original, "bucket", "checkpoint")
        original.process.kill()
        original.process.wait()
        objects = {path: path.stat().st_mtime_ns for path in bucket.rglob("*")}
        shutil.copytree(self.folder / "node_1", self.folder / "copy/node_1", symlinks=True)
        copy = self.node(1)
        copy.folder = self.folder / "copy"
        copy.start(WALRUSD, copy, [*flags, self.folder / "wal", "--test-copy", "trial"])
        self.assertNotEqual(copy.process.wait(60), 0)

        shutil.copytree(self.folder / "wal", self.folder / "copy/wal")
        self.await_log(self.launch(copy, *flags, self.folder / "copy/wal", "--test-copy", "trial"), "is ready")
        for value in "234":
            self.cli(copy, "put", "logs", value)
        self.assertIn("never writes", self.try_cli(copy, "bucket", "checkpoint").stderr)
        self.assertIn("is only read", self.cli(copy, "status", "--wait", "60"))
        self.assertEqual(Client([copy]).values("logs"), [1, 2, 3, 4])
        self.assertEqual({path: path.stat().st_mtime_ns for path in bucket.rglob("*")}, objects)

    def test_it_is_refused_with_links_to_the_files_of_its_original(self):
        self.freeze(self.start("--shards", "1", "--wal-dir", self.folder / "wal"))
        linked = {"node_1/topics": os.symlink, "node_1/identity": os.link, "wal/node_1/shard_0": os.symlink,
                  "node_1": os.symlink, "wal/node_1": os.symlink, "wal": os.symlink}
        for number, (path, link) in enumerate(linked.items()):
            copy = self.copy_of(self.folder, f"copy{number}")
            (copy.folder / path).rename(copy.folder / "replaced")
            link(self.folder / path, copy.folder / path)
            self.await_exit(self.launch(copy, "--shards", "1", "--wal-dir", copy.folder / "wal", "--test-copy", "trial"), 3)
            self.assertRegex(self.log(copy), f"{path} is a (hard )?link")

    def copy_of(self, folder, name):
        copy = self.node(1)
        copy.folder = self.folder / name
        for directory in "node_1", "wal":
            shutil.copytree(folder / directory, copy.folder / directory, symlinks=True)
        return copy

    def running_node_and_its_snapshot(self):
        """Both have one record."""
        original = self.start("--shards", "1", "--wal-dir", self.folder / "wal")
        self.cli(original, "topic", "create", "logs")
        self.cli(original, "put", "logs", "1")
        self.freeze(original)
        copy = self.copy_of(self.folder, "copy")
        original.process.send_signal(signal.SIGCONT)
        return original, copy

    def test_it_is_refused_without_the_copy_of_the_log(self):
        original, copy = self.running_node_and_its_snapshot()
        original.process.terminate()  # its log drops the record
        self.await_exit(original, 0)
        for flags in [], ["--wal-dir", copy.folder / "empty"]:
            self.await_exit(self.launch(copy, "--shards", "1", "--test-copy", "trial", *flags), 3)
            self.assertIn("is a link to the original's write-ahead log", self.log(copy))
        shutil.copytree(self.folder / "wal", copy.folder / "later")
        self.await_exit(self.launch(copy, "--shards", "1", "--wal-dir", copy.folder / "later", "--test-copy", "trial"), 4)
        self.assertIn("is newer than the data directory", self.log(copy))
        self.await_log(self.launch(copy, "--shards", "1", "--wal-dir", copy.folder / "wal", "--test-copy", "trial"), "is ready")
        self.assertEqual(Client([copy]).values("logs"), [1])

    def test_a_copy_of_it_is_checked_whatever_its_name(self):
        self.freeze(self.start("--shards", "1", "--wal-dir", self.folder / "wal"))
        first = self.copy_of(self.folder, "first")
        self.await_log(self.launch(first, "--shards", "1", "--wal-dir", first.folder / "wal", "--test-copy", "trial"), "is ready")
        first.process.terminate()
        self.await_exit(first, 0)
        second = self.copy_of(first.folder, "second")
        for flags in [], ["--test-copy", "trial"]:
            self.await_exit(self.launch(second, "--shards", "1", "--wal-dir", first.folder / "wal", *flags), 3)
            self.assertIn("or another test copy's", self.log(second))
        early = self.copy_of(self.folder, "early")
        self.await_exit(self.launch(early, "--shards", "1", "--wal-dir", second.folder / "wal", "--test-copy", "other"), 4)
        self.assertRegex(self.log(early), "second/wal/node_1 and .* take both copies again")

    def test_it_takes_its_own_log_while_the_original_goes_on(self):
        original, copy = self.running_node_and_its_snapshot()
        self.cli(original, "put", "logs", "2")
        self.await_log(self.launch(copy, "--shards", "1", "--wal-dir", self.folder / "copy/wal", "--test-copy", "trial"), "is ready")
        self.assertEqual([Client([node]).values("logs") for node in (copy, original)], [[1], [1, 2]])


class TwoOfFiveDown(NodeCase):
    def test_a_replica_on_a_node_that_is_down_does_not_count(self):
        nodes = self.start_cluster(5, "--shards", "1")
        client = Client(nodes[:1])
        client.ask("REGISTER wide partitions=20")
        self.cli(nodes[0], "status", "--wait", "60")
        for node in nodes[3:]:
            node.process.kill()
        until(lambda: sum(node["up"] for node in nodes[0].metrics()["nodes"]) == 3, "both are down")
        nodes[3].folder = self.folder / "empty"
        self.launch(nodes[3], "--shards", "1", first=nodes[0])
        self.await_log(nodes[3], "Mount that volume")
        self.launch(nodes[4], "--shards", "1", first=nodes[0])
        self.cli(nodes[3], "status", "--wait", "60")
