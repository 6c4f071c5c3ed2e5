"""A lowered retention and a deleted topic are undone in full (docs/operating/backup.md)."""

import json
import re
import subprocess

from bucket_case import DirectoryCase, put, slowly
from node_case import WALRUS_CLI
from nodes import Client


class Slips(DirectoryCase):
    def setUp(self):
        super().setUp()
        self.server = self.start("--bucket", self.bucket, "--monitor-check-ms", "100")
        self.cli(self.server, "topic", "create", "t")
        put(self.server, "t", range(10))
        self.before = self.checkpoint()
        put(self.server, "t", range(10, 20))

    def checkpoint(self):
        return re.search(r"recovery point (\S+)", self.cli(self.server, "bucket", "checkpoint"))[1]

    def state(self):
        return json.loads(self.cli(self.server, "topic", "describe", "t", "--json"))

    def test_a_checkpoint_has_one_name(self):
        self.assertIn(self.before, self.cli(self.server, "bucket", "list", self.bucket))
        self.assertIn(self.before, self.cli(self.server, "topic", "restore", "t", "--at", self.before, "--as", "copy"))

    def test_what_a_retention_deletes_under_a_running_producer_comes_back(self):
        node = self.server
        self.cli(node, "topic", "alter", "t", "retention.ms=7")
        slowly(lambda: self.state()["start_offset"] == 20, "the records from before the slip are deleted")
        for end in (30, 40):
            put(node, "t", range(end - 10, end))
            slowly(lambda end=end: self.state()["segments"][-1]["base_offset"] == end, "they are sealed")
            self.assertEqual(self.state()["start_offset"], end - 10)
            self.checkpoint()
            slowly(lambda end=end: self.state()["start_offset"] == end, "they are deleted")
        self.assertIn("delete the oldest restored records again", self.try_cli(node, "topic", "restore", "t", "--at", self.before).stderr)
        slowly(lambda: self.state()["start_offset"] == 40, "they are deleted again")
        self.cli(node, "topic", "alter", "t", "retention.ms=604800000")
        put(node, "t", range(40, 45))
        self.assertEqual(self.try_cli(node, "topic", "restore", "t", "--at", self.before).stderr, "")
        self.assertEqual(Client([node]).values("t"), list(range(45)))

    def test_a_deleted_topic_comes_back_with_its_newest_records(self):
        self.cli(self.server, "topic", "delete", "t", "--yes")
        self.checkpoint()
        self.cli(self.server, "topic", "restore", "t")
        put(self.server, "t", [20])
        self.assertEqual(Client([self.server]).values("t"), list(range(21)))

    def test_a_deleted_topic_is_found_behind_a_new_one_of_its_name(self):
        self.assertIn("give --at", self.try_cli(self.server, "topic", "restore", "t").stderr)
        self.cli(self.server, "topic", "delete", "t", "--yes")
        self.cli(self.server, "topic", "create", "t")
        self.checkpoint()
        self.assertIn("another topic has its name now", self.try_cli(self.server, "topic", "restore", "t").stderr)
        self.cli(self.server, "topic", "restore", "t", "--as", "old")
        self.assertEqual(Client([self.server]).values("old"), list(range(20)))

    def test_a_waiting_deletion_is_cancelled_without_the_bucket(self):
        node, away = self.server, self.bucket.with_name("away")
        self.bucket.rename(away)
        self.assertIn("topic restore cancels it", self.try_cli(node, "topic", "delete", "t", "--yes").stderr)
        self.assertIn("walrus-cli topic restore t", self.try_cli(node, "put", "t", "late").stderr)
        self.assertIn("is still pending", self.try_cli(node, "topic", "restore", "t", "--at", self.before, "--as", "copy").stderr)
        self.assertIn("is cancelled", self.cli(node, "topic", "restore", "t", "--at", self.before))
        put(node, "t", [20])
        away.rename(self.bucket)
        slowly(lambda: self.try_cli(node, "bucket", "checkpoint").returncode == 0, "the bucket is back")
        self.assertEqual(Client([node]).values("t"), list(range(21)))

    def test_a_deletion_waits_for_a_bucket_that_is_out_of_reach(self):
        node, away = self.server, self.bucket.with_name("away")
        self.cli(node, "topic", "create", "other")
        self.bucket.rename(away)
        self.assertIn("t takes no more writes", self.try_cli(node, "topic", "delete", "t", "--yes").stderr)
        self.assertIn("being deleted", Client([node]).once("PUT t late").decode())
        self.cli(node, "topic", "delete", "other", "--yes", "--no-backup")
        away.rename(self.bucket)
        self.await_log(node, "topic t: deleted")
        self.cli(node, "topic", "restore", "t")
        self.assertEqual(Client([node]).values("t"), list(range(20)))

    def test_a_trim_waits_for_the_bucket_or_says_that_it_does_not(self):
        node, trim = self.server, ("topic", "trim", "t", "--before", "latest")
        for words in (trim, ("topic", "delete", "t")):
            self.assertNotIn("cannot be undone", self.cli(node, *words, "--dry-run"))
            self.assertIn("cannot be undone", self.cli(node, *words, "--no-backup", "--dry-run"))
        self.cli(node, *trim, "--yes")
        self.cli(node, "topic", "restore", "t", "--at", self.before)
        self.assertEqual(Client([node]).values("t"), list(range(20)))

        self.cli(node, "topic", "create", "small", "segment_entries=2")
        put(node, "small", range(5))
        slowly(lambda: "cannot be undone" in self.cli(node, "topic", "trim", "small", "4", "--dry-run"), "whole segments do not wait")

    def test_a_pinned_level_is_named_as_the_reason_why_nothing_waits(self):
        self.stop(self.server)
        (bucket := self.folder / "pinned").mkdir()
        node = self.start("--bucket", bucket, "--max-metadata-level", "13", number=2)
        self.cli(node, "bucket", "checkpoint")
        self.cli(node, "produce", "t", stdin="1\n")
        for words in (("delete", "t"), ("alter", "t", "retention.ms=1"), ("trim", "t", "--before", "latest")):
            self.assertRegex(self.cli(node, "topic", *words, "--dry-run"), "the metadata level is too low.*cannot be undone")

    def test_a_deletion_waits_for_a_bucket_that_was_never_there(self):
        self.stop(self.server)
        node = self.start("--bucket", (bucket := self.folder / "later"), "--start-empty", number=2)
        self.await_error(node, "create or mount it")
        self.cli(node, "produce", "t", stdin="1\n")
        client = self.enterContext(subprocess.Popen([WALRUS_CLI, "--addr", f"127.0.0.1:{node.port}", "topic", "delete", "t", "--yes"]))
        self.addCleanup(client.kill)
        self.await_log(node, "the deletion has begun")
        bucket.mkdir()
        self.await_log(node, "topic t: deleted")
        self.cli(node, "topic", "restore", "t")
        self.assertEqual(Client([node]).values("t"), [1])

    def test_a_deletion_is_audited_before_it_waits(self):
        node = self.server
        self.bucket.rename(self.bucket.with_name("away"))
        client = self.enterContext(subprocess.Popen([WALRUS_CLI, "--addr", f"127.0.0.1:{node.port}", "topic", "delete", "t", "--yes"]))
        self.addCleanup(client.kill)
        self.await_log(node, '"change":"DELETE t"')
        self.assertIn("the deletion has begun", self.log(node))
        self.assertIsNone(client.poll())
