"""A single node whose Raft log or snapshots are damaged."""

import json
import pathlib
import re
import shutil
import subprocess

from node_case import WALRUS_CLI, WALRUSD, NodeCase
from nodes import Client, until
from transactional import Transactional

BLOCK = 4096


def snapshots(raft):
    return [path for path in raft.glob("*snapshot*") if path.suffix != ".new"]


class DamagedMetadata(NodeCase):
    def test_after_a_gap_a_topic_with_transactions_is_left_to_export_and_the_others_go_on(self):
        self.lose_transactions(lambda log: log[:BLOCK] + bytes(BLOCK) + log[2 * BLOCK:])

    def test_the_same_holds_for_a_lost_end(self):
        self.lose_transactions(lambda log: log[:BLOCK])

    def test_a_whole_log_replaces_two_damaged_snapshots(self):
        def damage(raft):
            for path in snapshots(raft):
                path.write_bytes(path.read_bytes()[:-1])

        self.expect_no_cost(damage)

    def test_a_snapshot_replaces_damaged_entries_before_it(self):
        def damage(raft):
            with open(min(raft.glob("log-*")), "r+b") as log:
                log.seek(200)
                log.write(b"damaged")

        self.expect_no_cost(damage)

    def expect_no_cost(self, damage):
        node = self.start()
        Client([node]).ask("REGISTER t")
        Client([node]).ask("PUT t 7")
        Transactional(node, "only").begin("aborted").abort_transaction(60)
        raft = self.folder / "node_1/raft"
        (raft / "vote").write_text("damaged")
        self.try_cli(node, "scrub", "--wait")  # it writes all of Raft's files anew, and so a snapshot
        until(lambda: len(snapshots(raft)) == 2, "both copies are written")
        Client([node]).ask("REGISTER later")
        node.process.terminate()
        self.await_exit(node, 0)
        damage(raft)
        self.await_exit(self.launch(node), 6)
        forced = subprocess.run([WALRUSD, "--data-dir", node.folder, "--force-new-cluster"], capture_output=True, text=True, check=True)
        self.assertIn("this damage has cost nothing", forced.stdout)
        self.assertEqual(Client([self.launch(node)]).values("t"), [7])

    def lose_transactions(self, damage):
        node = self.start()
        client = Client([node])
        for request in "REGISTER t", "REGISTER plain", "PUT plain 7":
            client.ask(request)
        directory = pathlib.Path(node.folder) / "node_1"
        log = directory / "raft/log-0000000000000001"

        def fill_log_to(size):
            while (used := len(log.read_bytes().rstrip(b"\0"))) < size:
                client.ask(f"REGISTER filler-{used}")

        fill_log_to(BLOCK)
        producer = Transactional(node, "only")
        producer.begin("aborted").abort_transaction(60)
        producer.begin("open")
        fill_log_to(3 * BLOCK)
        node.process.kill()
        node.process.wait()
        log.write_bytes(damage(log.read_bytes()))

        folder = self.force_and_expect_left_out(node)
        exported = self.export(folder)
        self.assertEqual([(line["value"], line.get("transaction")) for line in exported], [("open", "unknown")])
        self.assertEqual(Client([self.launch(node)]).values("plain"), [7])
        imported = self.try_cli(node, "import", "--topic", "back", "--partition", "2", stdin=json.dumps(exported[0]) + "\n")
        self.assertIn('1 records had "transaction":"unknown"', imported.stderr)
        self.assertIn("open", self.cli(node, "get", "back#2"))
        self.assertTrue(list(pathlib.Path(folder).glob("*.log")), "the node keeps the files")

    def force_and_expect_left_out(self, node):
        forced = subprocess.run([WALRUSD, "--data-dir", node.folder, "--force-new-cluster"], capture_output=True, text=True, check=True)
        folder, = re.findall(r"topic t: its records are kept in (.*)", forced.stdout)
        return folder

    def export(self, folder):
        done = subprocess.run([WALRUS_CLI, "export", folder], capture_output=True, text=True, check=True)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def test_a_compacted_topic_is_exported_in_the_order_of_its_offsets(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "cleanup.policy=compact", "segment_entries=10", "min.cleanable.dirty.ratio=0")
        directory = pathlib.Path(node.folder) / "node_1"
        for value in range(25):
            self.cli(node, "produce", "t", "--format", "json", stdin=json.dumps({"key": f"k{value % 3}", "value": str(value)}) + "\n")
        until(lambda: any(len(path.stem) > 3 for path in directory.glob("topics/*/*.log")), "a segment is compacted")
        log = directory / "raft/log-0000000000000001"
        while (used := len(log.read_bytes().rstrip(b"\0"))) < 3 * BLOCK:
            Client([node]).ask(f"REGISTER filler-{used}")
        node.process.kill()
        node.process.wait()
        log.write_bytes(log.read_bytes()[:BLOCK])
        exported = self.export(self.force_and_expect_left_out(node))
        offsets = [line["offset"] for line in exported]
        self.assertEqual(offsets, sorted(set(offsets)))
        self.assertEqual({line["key"]: line["value"] for line in exported}, {"k0": "24", "k1": "22", "k2": "23"})

    def forget_in_silence(self, before, after):
        """The Raft log and its witness go back to what they were between the two steps."""
        node = self.start()
        Client([node]).ask("REGISTER t")
        Client([node]).ask("PUT t 7")
        directory = pathlib.Path(node.folder) / "node_1"
        producer = before(node)
        shutil.copytree(directory / "witness", self.folder / "earlier/witness")
        shutil.copytree(directory / "raft", self.folder / "earlier/raft")
        after(node, producer)
        node.process.kill()
        node.process.wait()
        shutil.copytree(self.folder / "earlier/raft", directory / "raft", dirs_exist_ok=True)
        shutil.copy(self.folder / "earlier/witness/raft", directory / "witness")
        self.await_exit(self.launch(node), 6)
        self.await_log(node, "does not know a transaction in topic t")
        self.await_exit(self.launch(node), 6)
        return [line["value"] for line in self.export(self.force_and_expect_left_out(node))]

    def test_a_node_notices_that_it_has_forgotten_a_producer(self):
        self.assertEqual(self.forget_in_silence(lambda node: None, lambda node, _: Transactional(node, "p").begin("open")), ["7", "open"])

    def test_a_node_notices_that_it_has_forgotten_an_abort(self):
        def abort(node, producer):
            producer.begin("aborted").abort_transaction(60)
            producer.begin("next")  # it follows the marker

        self.assertEqual(self.forget_in_silence(lambda node: Transactional(node, "p"), abort), ["7", "next"])

    def test_a_node_notices_that_it_has_forgotten_a_commit(self):
        def begin(node):
            producer = Transactional(node, "p")
            producer.begin("committed")
            return producer

        def commit(node, producer):
            producer.producer.commit_transaction(60)
            producer.begin("next")

        self.assertEqual(self.forget_in_silence(begin, commit), ["7", "committed", "next"])
