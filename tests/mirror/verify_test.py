"""What `mirror verify` proves, and what it says is not copied."""

import json
import time

from kafka.protocol.admin import DeleteRecordsRequest
from mirror_case import MirrorCase
from nodes import until
from transactional import Transactional


class VerifyTest(MirrorCase):
    def test_it_waits_for_the_copy_and_counts_what_it_has_compared(self):
        self.start_both("--max-segment-entries", "70")
        self.create("t", 2)
        self.create("scratch")
        for codec in ("gzip", "none", "zstd"):
            self.write(self.source, "t", 100, partition=1, **{"compression.type": codec})
        producer = Transactional(self.source, "one")
        producer.begin("kept").commit_transaction(60)
        producer.begin("aborted").abort_transaction(60)
        for group in ("billing", "other"):
            self.commit(self.source, group, "t", 1)
        self.add("--exclude", "scratch", "--groups", "bill.*")
        said = self.verify("--records")
        for words in ("Topics: 1, partitions: 2, groups: 1, equal records: 301", "1 topics that the mirror does not select: scratch",
                      "1 groups that --groups does not select", "cursors and work queues", "The copy is complete."):
            self.assertIn(words, said)
        self.assertNotIn("Warning", said)
        self.assertEqual(self.committed(self.target, "billing", "t"), 1)
        self.assertEqual(self.status()["group_count"], 1)
        self.assertRegex(self.mirror("status", "t"), r"\n1 +copying +0 +300 +0 +300 +0 ")

        producer.begin("open")
        self.assertIn("partition 0: it ends at 4 here and at 5 at the source", self.verify("m", "--wait", "0", complete=False))
        self.source.process.kill()
        self.assertIn("Difference: ", self.verify("--wait", "0", complete=False))

    def test_records_that_only_the_copy_has_deleted_are_a_difference(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 20)
        self.add()
        self.verify()
        self.kafka(self.target).call(DeleteRecordsRequest[0]([("t", [(0, 5)])], 60_000))
        self.assertIn("it starts at 5 here and at 0 at the source", self.verify("t", "--wait", "0", complete=False))
        self.assertIn("it starts at 5 here", self.refusal("mirror", "promote", "t", "--wait", "4"))
        self.assertIn("5 offsets were deleted here, but not at the source", self.mirror("promote", "t", "--force"))

    def test_a_copy_can_start_at_a_time(self):
        self.start_both()
        self.create("t", 2)
        self.write(self.source, "t", 3000)
        self.write(self.source, "t", 10, partition=1)
        self.assertIn("in the future", self.refusal("mirror", "add", "m", "--source", "127.0.0.1:1", "--topics", "t",
                                                    "--start-at", "2200-01-01"))
        self.add("--start-at", "1700000002")
        self.assertIn("2010 offsets before --start-at were not copied", self.verify("--records"))
        self.assertEqual([self.range_of(self.target, name) for name in ("t", "t#1")], [(2000, 3000), (10, 10)])

    def test_a_standby_keeps_what_its_source_keeps_and_gets_its_options(self):
        self.start_both("--max-segment-entries", "10", "--monitor-check-ms", "100")
        self.cli(self.source, "topic", "create", "t", "retention_ms=500", "retention_records=1000", "segment_entries=500", "fsync=never")
        self.add("--keep-deleted", refresh_ms=600_000)
        self.verify()
        self.cli(self.source, "topic", "alter", "t", "retention_ms=0", "retention_records=2000", "max_bytes_per_second=9000000")
        self.write(self.source, "t", 100)
        self.await_copy("t")
        until(lambda: len(json.loads(self.cli(self.target, "state", "t"))["sealed_segments"]) > 0, "the copy's retention seals a segment")
        time.sleep(3)  # long enough for the copy's retention to delete the segment
        self.assertNotIn("Warning", self.verify("--records"))
        there, here = (json.loads(self.cli(node, "topic", "describe", "t", "--json"))["options"] for node in (self.source, self.target))
        self.assertEqual(here, there)
        self.assertEqual(here["retention_records"], 2000)
        self.assertIn("change it at the source", self.refusal("topic", "alter", "t", "fsync=always"))

        self.cli(self.source, "topic", "alter", "t", "retention_ms=86400000")
        self.assertIn("topic t: its retention.ms keeps more than the source's", self.verify())
