"""What a mirror copies, and how its topics are handed over."""

import json
import time

from confluent_kafka import KafkaError, KafkaException, Producer, TopicPartition
from kafka.protocol.admin import DeleteRecordsRequest
from mirror_case import MirrorCase
from nodes import until
from transactional import Transactional


class CopyTest(MirrorCase):
    def test_the_lag_follows_the_source_while_its_quota_holds_the_mirror_back(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 5_000)
        self.cli(self.source, "quota", "set", "user=<default>", "consumer_byte_rate=1000")
        self.add()
        until(lambda: "a quota of the source" in self.mirror("status"), "the mirror is throttled")
        self.write(self.source, "t", 1_000)
        until(lambda: self.status("t")["lag_records"] + self.range_of(self.target, "t")[1] == 6_000, "the lag has the new records")
        self.assertLess(self.range_of(self.target, "t")[1], 6_000)

    def test_records_keep_their_offsets_in_every_codec_from_the_sources_start(self):
        self.start_both("--max-segment-entries", "70")
        self.create("t", 2, retention_ms=86_400_000)
        self.create("stamped", message_timestamp_type="LogAppendTime")
        self.create("scratch")
        for codec in ("gzip", "none", "snappy", "lz4", "zstd"):
            for topic in ("t", "stamped"):
                self.write(self.source, topic, 50, codec, **{"compression.type": codec, "enable.idempotence": True})
        self.kafka(self.source).call(DeleteRecordsRequest[0]([("t", [(0, 13)]), ("stamped", [(0, 13)])], 60_000))
        self.assertIn("selects 2 of", self.add("--exclude", "scr.*"))
        self.assertEqual([len(self.assert_same(topic)) for topic in ("t", "stamped")], [237, 237])
        self.assertEqual(self.range_of(self.target, "t"), (13, 250))
        self.assertEqual(self.cli(self.target, "get", "stamped").strip(), "")  # offset 13 has a null value
        self.assertEqual(self.cli(self.target, "get", "stamped").strip(), "gzip14" * 20)

        self.cli(self.source, "topic", "alter", "t", "partitions=3", "retention_ms=5000000")
        self.write(self.source, "t", 5, partition=2)
        self.kafka(self.source).call(DeleteRecordsRequest[0]([("t", [(0, 200)])], 60_000))
        self.assertEqual(len(self.assert_same("t", 2)), 5)
        until(lambda: self.range_of(self.target, "t") == (200, 250), "the start follows")
        until(lambda: "5000000" in self.cli(self.target, "topic", "describe", "t", "--json"), "the config follows")
        self.assertIn("change it at the source", self.refusal("topic", "alter", "t", "retention_ms=1"))
        self.assertIn("read-only", self.refusal("topic", "alter", "t", "partitions=9"))
        self.assertCountEqual([each["name"] for each in self.status()["topics"]], ["stamped", "t"])

    def test_only_committed_records_are_copied_and_a_consumer_passes_the_gaps(self):
        self.start_both()
        self.create("t")
        self.add()
        self.await_copy("t")
        live = self.consumer(self.target)
        live.assign([TopicPartition("t", 0, 0)])
        one, other = Transactional(self.source, "one"), Transactional(self.source, "other")
        for _ in range(15):  # librdkafka gives up after ten responses with nothing but empty batches
            one.begin("aborted").abort_transaction(60)
            self.await_copy("t")
            self.assertIsNone(live.poll(0.1))
        slow = one.begin("slow")
        other.begin("a", "b").commit_transaction(60)
        until(lambda: self.status("t")["lag_records"] == 4, "an open transaction counts as lag")
        self.assertIn("open transaction", self.refusal("mirror", "promote", "t", "--wait", "5"))
        slow.commit_transaction(60)
        self.assertEqual([live.poll(60).value() for _ in range(3)], [b"slow", b"a", b"b"])
        self.restart(self.target)
        self.mirror("promote", "t")
        self.assertEqual(len(self.assert_same("t")), 3)
        Transactional(self.target, "one").begin("here").commit_transaction(60)
        self.assertEqual(self.cli(self.target, "consume", "t", "-q").split(), ["slow", "a", "b", "here"])
        self.target.process.terminate()
        self.target.process.wait()
        exported = self.cli(self.target, "export", self.folder / "node_1")
        self.assertEqual([json.loads(line)["offset"] for line in exported.splitlines()], [30, 31, 32, 35])

    def test_clients_write_only_after_the_promotion_and_groups_go_on(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 20)
        for group, offset in {"billing": 5, "ahead": 99, "tried": 3, "left-out": 1}.items():
            self.commit(self.source, group, "t", offset)
        self.add("--groups", "billing|ahead|tried")
        self.await_copy("t")
        until(lambda: self.committed(self.target, "ahead", "t") == 20, "an offset is lowered to the end")
        self.assertIn("read-only", self.refusal("put", "t", "x"))
        self.assertEqual([each.code() for each in self.write(self.target, "t", 1)], [KafkaError.POLICY_VIOLATION])
        transactional = Producer(self.settings(self.target) | {"transactional.id": "x"})
        transactional.init_transactions(60)
        transactional.begin_transaction()
        transactional.produce("t", "x", partition=0)
        self.assertRaises(KafkaException, transactional.commit_transaction, 60)
        self.assertIn("still has topics", self.refusal("mirror", "remove", "m"))

        self.commit(self.target, "tried", "t", 17)
        self.mirror("alter", "m", "--refresh-ms", "60000")
        self.write(self.source, "t", 5)
        self.commit(self.source, "billing", "t", 22)
        self.assertIn("group tried has committed offsets here", self.mirror("promote", "t"))
        self.assertEqual([self.committed(self.target, group, "t") for group in ("billing", "tried", "left-out")], [22, 17, -1001])
        self.assertEqual(len(self.assert_same("t")), 25)
        self.write(self.source, "t", 1, "late")
        self.assertEqual(self.write(self.target, "t", 1, "new"), [])
        member = self.consumer(self.target, "billing")
        member.subscribe(["t"])
        self.assertEqual([member.poll(60).value()[:4] for _ in range(4)], [b"v2v2", b"v3v3", b"v4v4", b"new0"])
        self.mirror("remove", "m")

    def test_a_rate_limit_slows_the_copy(self):
        self.start_both()
        self.create("t")
        self.write(self.source, "t", 4000, **{"batch.size": 16_000})  # more than 400 kB
        began = time.monotonic()
        self.add("--bytes-per-second", "100000")
        self.await_copy("t")
        self.assertGreater(time.monotonic() - began, 3)

    def test_a_restored_cluster_has_its_mirror_paused_and_can_go_on(self):
        bucket = self.folder / "bucket"
        bucket.mkdir()
        self.source = self.start("--max-segment-entries", "10", number=11)
        self.target = self.start("--bucket", bucket)
        self.create("t")
        self.write(self.source, "t", 30)
        self.add()
        self.await_copy("t")
        self.cli(self.target, "bucket", "checkpoint")
        self.target.process.kill()
        self.write(self.source, "t", 30, "later")
        self.target = self.start("--restore-from", bucket, number=2)
        self.assertEqual(self.status()["state"], "paused")
        self.mirror("resume", "m")
        self.assertEqual(len(self.assert_same("t")), 60)
