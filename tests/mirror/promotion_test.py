"""What a promotion records, and what the mirror says afterwards."""

import json
import threading

from kafka_port import batch
from mirror_case import MirrorCase
from nodes import until


class PromotionTest(MirrorCase):
    def test_a_failover_leaves_its_cuts_and_all_warnings_beyond_the_mirror_and_a_restart(self):
        self.start_both()
        self.create("t")
        self.cli(self.source, "topic", "alter", "t", "retention.ms=604800000", "--yes")
        self.write(self.source, "t", 71)
        self.commit(self.source, "tried", "t", 10)
        self.add(refresh_ms=600_000)
        self.verify()
        self.commit(self.target, "tried", "t", 50)
        self.cli(self.source, "topic", "alter", "t", "partitions=2")
        self.write(self.source, "t", 62, partition=1)
        self.await_copy("t#1")  # long before the next refresh
        until(lambda: "group tried has committed offsets here" in self.mirror("status"), "the group is named")
        self.source.process.kill()
        self.restart(self.target)
        until(lambda: "the source cannot be used" in self.mirror("status"), "the loss is noticed")
        promoted = self.mirror("promote", "--all", "m", "--force")
        self.mirror("remove", "m")
        self.write(self.target, "t", 5)
        self.restart(self.target)
        for said in (promoted, self.mirror("history"), self.mirror("history", "t")):
            self.assertRegex(said, r"\nt +0 +71 +71\nt +1 +62 +\d+\n")
            self.assertRegex(said, r"partitions that the source got in the last \d+ s may be missing")
            self.assertRegex(said, r"changes of configs in the last 6\d\d s may be missing")
            self.assertIn("group tried has committed offsets here", said)
        until(lambda: "2 partitions have unconfirmed configs" in self.try_cli(self.target, "status").stdout, "status warns")
        self.assertRegex(self.cli(self.target, "topic", "describe", "t"), r"(?s)health +healthy.*Its configs are unconfirmed")
        altered = self.try_cli(self.target, "topic", "alter", "t", "compression.type=", "--yes")
        self.assertIn("unconfirmed_configs: true -> ", altered.stderr)
        until(lambda: "unconfirmed" not in self.try_cli(self.target, "status").stdout, "the warning ends")
        self.assertEqual(self.mirror("history", "other"), "No promotion is recorded.\n")

    def test_the_cut_is_exact_while_the_source_is_written_to_and_the_rest_is_named(self):
        self.start_both()
        self.create("t")
        self.add()
        over = threading.Event()

        def feed():
            while not over.is_set():
                self.write(self.source, "t", 50)

        feeder = threading.Thread(target=feed)
        feeder.start()
        try:
            until(lambda: self.range_of(self.target, "t")[1], "it copies")
            self.verify("--records")
            cut, = json.loads(self.mirror("promote", "t", "--force", "--json"))["cuts"][0]["offsets"]
            self.assertEqual(self.range_of(self.target, "t"), (0, cut))
            until(lambda: f"! topic t: partition 0 was promoted at offset {cut}, and ends at" in self.mirror("status"), "it is named")
        finally:
            over.set()
            feeder.join()
        self.assertIn(f"topic t partition 0 was promoted at offset {cut}", self.mirror("promote", "--all", "m"))
        self.mirror("alter", "m", "--exclude", "t")
        until(lambda: not self.status()["notices"], "the notice ends")

    def test_offsets_that_the_source_has_deleted_are_named_and_go_with_the_promotion(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 20)
        self.commit(self.source, "indexer", "t", 20)
        self.add()
        self.verify()
        self.cli(self.source, "group", "delete", "t", "indexer")
        self.assertIn("group indexer has offsets here that the source has deleted", self.verify())
        self.assertEqual(self.committed(self.target, "indexer", "t"), 20)
        self.assertIn("group indexer has lost offsets at the source", self.mirror("promote", "t"))
        self.assertEqual(self.committed(self.target, "indexer", "t"), -1001)

    def test_a_producer_may_keep_the_id_that_apache_kafka_gave_it(self):
        port = self.kafka(self.start())
        port.create("t")
        self.assertEqual([port.produce("t", batch([b"x"], producer=3)) for _ in range(2)], [(0, 0), (0, 0)])
