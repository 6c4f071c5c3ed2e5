"""A backup never costs a record: the cluster finds what its bucket has lost or damaged (docs/operating/bucket-failures.md)."""

import json
import time

from bucket_case import OFTEN, SHORT, DirectoryCase, put, slowly
from nodes import Client

SIZE = 10_000
FULL_DISK = ["--evict-above-percent", "0"]


def flip(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


class DamageTest(DirectoryCase):
    def fill(self, node, topic, *configs):
        """Three sealed segments of ten records, and an open one."""
        self.cli(node, "topic", "create", topic, "segment_entries=10", *configs)
        put(node, topic, range(35), SIZE)
        self.cli(node, "bucket", "checkpoint")

    def objects(self, segment, suffix=".1"):
        """Of each topic, the oldest first."""
        return sorted(self.bucket.glob(f"*/data/*/{segment}/*{suffix}"), key=lambda path: int(path.parts[-3]))

    def places(self, node, topic):
        return self.cli(node, "topic", "describe", topic, "--json").count('"only"')

    def states(self, node):
        return [each["state"] for each in json.loads(self.cli(node, "bucket", "list", "--json"))["checkpoints"]]

    def expect_restore(self, node, topics, records=35):
        self.lose(node)
        self.again(node, "--restore-from", self.bucket)
        for topic in topics:
            self.assertEqual(Client([node]).values(topic), list(range(records)))

    def test_a_full_disk_evicts_only_tiered_topics_and_repairs_their_uploads_first(self):
        node = self.start("--bucket", self.bucket)
        self.fill(node, "plain")
        self.fill(node, "tiered", "remote.storage.enable=true")
        self.objects(0)[1].unlink()
        flip(self.objects(1)[1])
        flip(self.objects(2, ".0")[1])
        self.again(node, "--bucket", self.bucket, *FULL_DISK)
        slowly(lambda: self.places(node, "tiered") == 3, "the eviction")
        self.assertEqual(self.places(node, "plain"), 0)
        self.assertEqual(Client([node]).values("tiered"), list(range(35)))

    def test_a_checkpoint_on_request_repairs_short_and_missing_objects_for_all_checkpoints(self):
        node = self.start("--bucket", self.bucket)
        self.fill(node, "t")
        self.objects(0)[0].write_bytes(b"")
        self.objects(1)[0].unlink()
        self.cli(node, "bucket", "checkpoint")
        self.assertEqual(set(self.states(node)), {"complete"})
        self.assertIn("can be restored", self.cli(node, "bucket", "check"))
        self.expect_restore(node, ["t"])

    def test_the_sweep_finds_a_short_object(self):
        node = self.start("--bucket", self.bucket, *SHORT, "--scrub-interval-s", "0")
        self.fill(node, "t")
        path = self.objects(0)[0]
        whole = path.read_bytes()
        path.write_bytes(whole[:-1])
        slowly(lambda: path.read_bytes() == whole, "the repair")

    def test_the_scrub_finds_a_flipped_bit_on_request_and_by_itself(self):
        nodes = self.start_cluster(3, "--bucket", self.bucket)
        self.fill(nodes[1], "t")
        path = self.objects(1)[0]
        whole = path.read_bytes()
        flip(path)
        found = self.try_cli(nodes[2], "scrub", "--wait")
        self.assertEqual(found.returncode, 1)
        self.assertIn("bucket: finished; it has found damage", found.stdout)
        self.assertEqual(path.read_bytes(), whole)
        self.assertIn("bucket: finished; no damage", self.cli(nodes[2], "scrub", "--wait"))
        flip(path)
        self.again(nodes[0], "--bucket", self.bucket, *OFTEN, "--scrub-interval-s", "2")
        slowly(lambda: path.read_bytes() == whole, "the repair")

    def test_a_lost_index_is_uploaded_anew_and_its_checkpoints_are_called_damaged(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "bucket", "checkpoint")
        before = len(self.states(node))
        self.fill(node, "t")
        for _ in range(3):
            self.cli(node, "bucket", "checkpoint")
        self.objects(0, ".0")[0].unlink()
        self.cli(node, "bucket", "checkpoint")
        states = self.states(node)
        self.assertEqual(states[:before] + states[-1:], ["complete"] * (before + 1))
        self.assertEqual(states.count("damaged"), json.loads(self.try_cli(node, "bucket", "check", "--json").stdout)["faulty_checkpoints"])
        self.assertEqual(states[before:before + 4], ["damaged"] * 4)
        self.cli(node, "status")
        self.expect_restore(node, ["t"])

    def test_lost_evicted_records_are_critical_and_hold_the_recovery_point_until_they_are_back_or_trimmed(self):
        node = self.start("--bucket", self.bucket, *OFTEN)
        self.fill(node, "t", "local.retention.ms=0")
        slowly(lambda: self.places(node, "t") == 3, "the eviction")
        path = self.objects(1)[0]
        whole = path.read_bytes()
        for ending in lambda: path.write_bytes(whole), lambda: self.cli(node, "topic", "trim", "t", "--before", "20", "--yes"):
            flip(path)
            self.again(node, "--bucket", self.bucket, *OFTEN)  # without the records in its cache
            slowly(lambda: Client([node]).once("FETCH t 10") and "no node has their records" in self.try_cli(node, "status").stdout,
                   "the finding")
            self.assertIn("topic t partition 0 from offset 10 and before offset 20", self.try_cli(node, "bucket", "checkpoint").stderr)
            held, count = self.backup(node)["recovery_point_ms"], len(self.states(node))
            slowly(lambda: len(self.states(node)) > count + 1, "more checkpoints")
            self.assertEqual(self.backup(node)["recovery_point_ms"], held)
            self.assertEqual(self.states(node)[-1], "damaged")
            ending()
            self.await_checkpoint(node)
            self.cli(node, "status", "--wait", "60")
            self.assertEqual(self.states(node)[-1], "complete")
        self.assertEqual(Client([node]).values("t", 20), list(range(20, 35)))

    def test_a_deletion_repairs_the_objects_from_which_it_can_be_undone(self):
        node = self.start("--bucket", self.bucket)
        self.fill(node, "t")
        self.objects(0)[0].unlink()
        self.objects(1, ".0")[0].unlink()
        flip(self.objects(2)[0])
        self.cli(node, "topic", "delete", "t", "--yes")
        self.cli(node, "topic", "restore", "t")
        self.assertEqual(Client([node]).values("t"), list(range(35)))

    def test_the_lost_index_of_an_evicted_segment_is_made_again(self):
        node = self.start("--bucket", self.bucket)
        self.cli(node, "topic", "create", "t", "segment_entries=150", "local.retention.ms=0")
        for first in range(0, 175, 25):  # so that the segment has objects of several uploads
            put(node, "t", range(first, first + 25), 60_000)
            self.cli(node, "bucket", "checkpoint")
        slowly(lambda: self.places(node, "t") == 1, "the eviction")
        for path in self.objects(0, ".0"):
            path.unlink()
        self.cli(node, "bucket", "checkpoint")
        self.assertEqual(Client([node]).values("t"), list(range(175)))
        slowly(lambda: self.cli(node, "bucket", "checkpoint") and self.states(node)[-1] == "complete", "a checkpoint with the new index")
        self.cli(node, "bucket", "check", "--newest")
        self.expect_restore(node, ["t"], 175)

    def test_the_scrub_replaces_a_damaged_checkpoint(self):
        node = self.start("--bucket", self.bucket)
        self.fill(node, "t")
        flip(last := max(self.bucket.glob("*/checkpoints/*")))
        self.assertIn("bucket: finished; it has found damage", self.try_cli(node, "scrub", "--wait").stdout)
        slowly(lambda: max(self.bucket.glob("*/checkpoints/*[0-9]")) != last, "another checkpoint")
        self.assertEqual(self.states(node).count("damaged"), 1)
        self.expect_restore(node, ["t"])

    def test_an_undo_from_a_damaged_checkpoint_names_the_way_out(self):
        node = self.start("--bucket", self.bucket)
        self.fill(node, "t")
        intact = json.loads(self.cli(node, "bucket", "list", "--json"))["checkpoints"][-1]["checkpoint"]
        self.cli(node, "topic", "delete", "t", "--yes")
        flip(max(self.bucket.glob("*/checkpoints/*")))
        self.assertIn("names the newest intact checkpoint, for --at", self.try_cli(node, "topic", "restore", "t").stderr)
        self.cli(node, "topic", "restore", "t", "--at", intact)
        self.assertEqual(Client([node]).values("t"), list(range(35)))

    def test_an_unmounted_bucket_is_no_damage(self):
        node = self.start("--bucket", self.bucket, *OFTEN, "--scrub-interval-s", "1")
        self.fill(node, "t", "local.retention.ms=0")
        slowly(lambda: self.places(node, "t") == 3, "the eviction")
        self.again(node, "--bucket", self.bucket, *OFTEN, "--scrub-interval-s", "1")
        self.bucket.rename(self.folder / "away")
        self.bucket.mkdir()
        self.assertTrue(Client([node]).once("FETCH t 0").startswith(b"ERR"))
        self.await_error(node, "lacks timelines/")
        time.sleep(1)
        self.assertNotIn("no node has their records", self.try_cli(node, "status").stdout)

    def test_evicted_records_of_a_topic_without_tiering_come_back(self):
        node = self.start("--bucket", self.bucket)
        self.fill(node, "t")
        self.expect_restore(node, ["t"])
        slowly(lambda: self.places(node, "t") == 0, "the download")
