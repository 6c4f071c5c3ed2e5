"""walrus-cli export names every offset that a directory lacks, and no other."""

import json
import os
import re
import shutil
import subprocess

import confluent_kafka

from bucket_case import OFTEN, BucketCase, put, slowly
from nodes import Client


class ExportTest(BucketCase):
    def export(self, node, *flags):
        return self.try_cli(node, "export", self.folder / f"node_{node.number}", *flags)

    def expect_accounted(self, node, end, why):
        """Each offset of topic t is either exported or named. Gives those that are named."""
        done = self.export(node, "--topic", "t")
        exported = [json.loads(line)["offset"] for line in done.stdout.splitlines()]
        named = [offset for first, last in re.findall(r"offsets (\d+) to (\d+) are missing", done.stderr)
                 for offset in range(int(first), int(last) + 1)]
        named += [offset for first in re.findall(r"any offsets from (\d+) on", done.stderr) for offset in range(int(first), end)]
        self.assertEqual((done.returncode, sorted(exported + named)), (1, list(range(end))), done.stderr)
        self.assertIn(why, done.stderr)
        allowed = self.export(node, "--topic", "t", "--allow-missing")
        self.assertEqual((allowed.returncode, allowed.stdout), (0, done.stdout))
        self.assertIn(why, allowed.stderr)
        return named

    def files(self, node, pattern):
        return list(self.folder.glob(f"node_{node.number}/topics/*/{pattern}"))

    def test_evicted_offsets_are_named(self):
        (self.folder / "bucket").mkdir()
        node = self.start("--bucket", self.folder / "bucket", *OFTEN)
        self.cli(node, "topic", "create", "t", "segment_entries=1", "local.retention.ms=0")
        put(node, "t", range(70))
        slowly(lambda: '"only"' in self.cli(node, "topic", "describe", "t", "--json"), "an eviction")
        slowly(lambda: len(self.files(node, "*.log")) <= 65 and not self.files(node, "0.log"), "the files go")
        self.cli(node, "topic", "create", "whole")
        put(node, "whole", range(3))
        self.again(node)
        self.stop(node)
        self.assertIn(0, self.expect_accounted(node, 70, "only the bucket has them"))
        self.assertEqual(self.export(node, "--topic", "whole").returncode, 0)

    def test_offsets_that_only_other_nodes_hold_are_named(self):
        nodes = self.start_cluster(3)
        self.cli(nodes[0], "topic", "create", "t", "segment_entries=5", "replicas=1")
        self.cli(nodes[0], "topic", "create", "whole")
        put(nodes[0], "t", range(32))
        put(nodes[0], "whole", range(3))
        for node in nodes:
            self.cli(node, "topic", "create", f"seen-by-{node.number}")
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.process.wait()
        self.assertEqual(sum(len(self.expect_accounted(node, 32, "this node has no replica; try node")) for node in nodes), 2 * 32)
        whole = self.export(nodes[0], "--topic", "whole")
        self.assertEqual(whole.returncode, 0)
        self.assertIn("one of 3 nodes", whole.stderr)

    def test_a_missing_file_and_an_older_file_are_named(self):
        node = self.start()
        self.cli(node, "topic", "create", "t", "segment_entries=10")
        put(node, "t", range(14))
        self.stop(node)
        older = self.files(node, "1.log")[0].read_bytes()
        self.again(node)
        put(node, "t", range(14, 35))
        Client([node]).ask("COMMIT t readers 35")  # the only evidence of the open segment's end
        self.stop(node)
        self.assertEqual(self.export(node).stderr, "")
        for path in self.files(node, "0.*") + self.files(node, "1.idx"):
            path.unlink()
        self.files(node, "1.log")[0].write_bytes(older)
        self.assertEqual(self.expect_accounted(node, 35, "replica lacks them"), [*range(10), *range(14, 20)])
        self.files(node, "3.log")[0].unlink()
        self.assertEqual(self.expect_accounted(node, 35, "offsets 30 to 34")[-5:], list(range(30, 35)))
        shutil.rmtree(self.folder / "node_1" / "raft")
        self.assertRegex(self.export(node).stderr, r"metadata is missing.*\n.*topic with id \d+: offsets 14 to 19 are missing")

    def test_missing_files_of_an_embedded_store_are_named(self):
        """The store has offsets 30 to 249 in segments of 100, and a cursor at 120."""
        for mode in ("stopped", "killed"):
            subprocess.run([os.environ["STORE_PROGRAM"], self.folder / mode, mode], timeout=60)
            done = self.try_cli(self.node(1), "export", self.folder / mode / "default")
            self.assertEqual((done.returncode, done.stderr, json.loads(done.stdout.splitlines()[-1])["offset"]), (0, "", 249))
        for files, words in (("1/0.*", "topic orders with id 1: offsets 30 to 99 are"), ("1/[12].*", "offsets 100 to 199 are"),
                             ("1/*", "offsets 30 to 199 are"), ("0/*", "catalog is missing")):
            store = shutil.copytree(self.folder / "stopped" / "default", self.folder / "store")
            for path in store.glob(f"topics/{files}"):
                path.unlink()
            done = self.try_cli(self.node(1), "export", store)
            self.assertEqual(done.returncode, 1, files)
            self.assertIn(words, done.stderr)
            self.assertEqual(self.try_cli(self.node(1), "export", store, "--allow-missing").returncode, 0)
            inspected = self.try_cli(self.node(1), "inspect", store)
            self.assertEqual("damage: the catalog" in inspected.stdout, files == "0/*", inspected.stdout)
            shutil.rmtree(store)
        for path in self.folder.glob("stopped/default/topics/1/2.*"):
            path.unlink()
        done = self.try_cli(self.node(1), "export", self.folder / "stopped" / "default")
        self.assertIn("from offset 200, is either empty or", done.stderr)

    def test_a_replica_with_other_records_is_named(self):
        node = self.start()
        for topic, numbers in (("t", range(4)), ("other", range(4, 8))):
            self.cli(node, "topic", "create", topic, "segment_entries=3")
            put(node, topic, numbers)
        self.stop(node)
        own, other = sorted(self.files(node, "0.log"), key=lambda path: int(path.parent.name))
        shutil.copy(other, own)
        self.assertRegex(self.export(node, "--topic", "t").stderr, "offsets 0 to 2 are missing.*stale replica")

    def test_compaction_trims_markers_and_aborted_records_are_no_gaps(self):
        node = self.start()
        client = Client([node])
        client.ask("REGISTER empty")
        client.ask("REGISTER trimmed segment_entries=4")
        put(node, "trimmed", range(14))
        client.ask("TRIM trimmed 9")
        client.ask("REGISTER table cleanup.policy=compact max.compaction.lag.ms=200 delete.retention.ms=0")
        client.ask("REGISTER money segment_entries=3")
        producer = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "transactional.id": "x", "log_level": 0})
        producer.init_transactions(60)
        for topic in ("table", "money"):
            producer.list_topics(topic, 60)
        for number in range(6):
            producer.begin_transaction()
            for topic in ("table", "money"):
                producer.produce(topic, str(number), key="k")
            producer.flush(60)
            producer.abort_transaction(60) if number % 2 else producer.commit_transaction(60)
        slowly(lambda: self.cli(node, "tail", "table", "--from", "earliest") == "4\n", "a pass")
        self.stop(node)
        done = self.export(node)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        values = [(line["topic"], line["value"]) for line in map(json.loads, done.stdout.splitlines())]
        self.assertEqual([value for topic, value in values if topic != "trimmed"], ["4", "0", "2", "4"])
