"""A source that loses, deletes or replaces records stops the partition, and costs this cluster nothing."""

import shutil
import urllib.request

from kafka.protocol.admin import DeleteRecordsRequest
from mirror_case import MirrorCase
from nodes import until


class StopTest(MirrorCase):
    def setUp(self):
        super().setUp()
        self.start_both()

    def copy_and_pause(self, *flags, **configs):
        self.create("t", **configs)
        self.write(self.source, "t", 10)
        self.add(*flags)
        self.verify()
        self.mirror("pause", "m")

    def test_a_source_that_has_outrun_the_mirror_stops_it_until_an_operator_skips(self):
        self.copy_and_pause("--keep-deleted")
        self.write(self.source, "t", 10)
        self.kafka(self.source).call(DeleteRecordsRequest[0]([("t", [(0, 15)])], 60_000))
        self.mirror("resume", "m")
        self.await_stop("t", "has deleted offsets 10 to 14")
        self.assertIn("! Mirror m has stopped in 1 of 1 partitions", self.try_cli(self.target, "status").stdout)
        self.assertIn("has stopped", self.refusal("mirror", "promote", "t"))
        self.refusal("mirror", "status")
        self.refusal("mirror", "status", "--json")
        self.restart(self.target)
        wanted = ['walrus_mirror_partitions_stopped{mirror="m"} 1', 'walrus_mirror_lag_records{mirror="m"} 10']
        url = f"http://127.0.0.1:{self.target.admin_port}/metrics"
        until(lambda: set(wanted) <= set(urllib.request.urlopen(url).read().decode().splitlines()), "the metrics show it")
        self.mirror("skip", "t")
        self.await_copy("t")
        self.assertEqual([record[0] for record in self.read(self.target, "t")], [*range(10), *range(15, 20)])
        until(lambda: self.status("t")["skipped_records"] == 5, "the skip is counted")
        self.assertIn("skips offsets 10 to 14", self.log(self.target))
        until(lambda: self.try_cli(self.target, "mirror", "status").returncode == 0, "the mirror is well")

    def test_a_first_copy_goes_on_when_retention_overtakes_it(self):
        self.create("t")
        self.write(self.source, "t", 4000, **{"batch.size": 16_000})
        self.add("--bytes-per-second", "10000")
        until(lambda: self.range_of(self.target, "t")[1], "it has begun")
        self.kafka(self.source).call(DeleteRecordsRequest[0]([("t", [(0, 3900)])], 60_000))
        self.mirror("alter", "m", "--bytes-per-second", "0")
        self.assertNotIn("Warning", self.verify("--records"))
        self.assertEqual(self.range_of(self.target, "t"), (3900, 4000))

    def test_a_topic_that_was_created_again_is_copied_only_after_its_copy_is_deleted(self):
        self.copy_and_pause()
        old = self.read(self.target, "t")
        self.cli(self.source, "topic", "delete", "t", "--yes")
        self.create("t")
        self.write(self.source, "t", 30, "again")
        self.commit(self.source, "billing", "t", 8)
        self.mirror("resume", "m")
        self.verify("--wait", "0", complete=False)
        self.await_stop("t", "created again")
        self.assertEqual(self.committed(self.target, "billing", "t"), -1001)
        self.assertEqual(self.read(self.target, "t"), old)
        self.cli(self.target, "topic", "delete", "t", "--yes")
        self.assertEqual(len(self.assert_same("t")), 30)

    def test_a_truncated_source_stops_it_for_good(self):
        self.copy_and_pause()
        data, earlier = self.folder / "node_11", self.folder / "earlier"
        self.restart(self.source, lambda: shutil.copytree(data, earlier))
        self.write(self.source, "t", 10)
        self.mirror("resume", "m")
        self.await_copy("t")
        self.restart(self.source, lambda: (shutil.rmtree(data), earlier.rename(data)))
        self.await_stop("t", "was truncated")
        self.assertIn("records that the source has lost", self.refusal("mirror", "skip", "t"))
        self.mirror("resume", "m")
        self.assertIn("was truncated", self.mirror("promote", "t", "--force"))
        self.assertEqual(len(self.read(self.target, "t")), 20)

    def test_a_source_that_has_given_offsets_again_in_the_same_epoch_stops_it(self):
        self.copy_and_pause()
        data, earlier = self.folder / "node_11", self.folder / "earlier"
        self.restart(self.source, lambda: shutil.copytree(data, earlier))
        self.write(self.source, "t", 10, "lost")
        self.mirror("resume", "m")
        self.await_copy("t")
        self.mirror("pause", "m")
        self.restart(self.source, lambda: (shutil.rmtree(data), earlier.rename(data)))
        self.write(self.source, "t", 30, "other")
        self.mirror("resume", "m")
        self.await_stop("t", "its record at offset 19 is not the copy's")
        self.assertEqual(self.range_of(self.target, "t"), (0, 20))

    def test_a_tombstone_that_may_be_gone_stops_it(self):
        self.copy_and_pause(cleanup_policy="compact", delete_retention_ms=1000, segment_ms=100, max_compaction_lag_ms=200)
        self.write(self.source, "t", 30)
        until(lambda: all(record[3] for record in self.read(self.source, "t")), "the tombstones are gone")
        self.mirror("resume", "m")
        self.await_stop("t", "tombstones")
        self.cli(self.source, "topic", "alter", "t", "delete.retention.ms=86400000")
        self.mirror("resume", "m")
        self.assertEqual(self.status("t")["state"], "stopped")
        self.mirror("skip", "t")
        self.assertIn("deleted keys may still be here", self.verify())

    def test_a_topic_of_the_same_name_is_left_alone_and_reported(self):
        self.create("t")
        self.write(self.source, "t", 3)
        self.cli(self.target, "register", "t")
        self.add()
        until(lambda: "! topic t: this cluster has another topic of that name" in self.mirror("status"), "a notice")
        self.assertIn("another topic of that name", self.refusal("mirror", "promote", "--all", "m", "--wait", "3"))
        self.assertEqual(self.range_of(self.target, "t"), (0, 0))
