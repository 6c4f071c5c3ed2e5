"""A quiet idempotent producer stays known when its records have left the nodes, and no batch overtakes one that has failed."""

import signal
import time

from bucket_case import OFTEN, DirectoryCase, put, slowly
from kafka_port import batch

CORRUPT_MESSAGE, UNKNOWN_TOPIC, REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, OUT_OF_ORDER = 2, 3, 7, 19, 45


def numbered(sequence, producer=7):
    return batch([b"0"], producer, sequence=sequence)


class QuietProducersTest(DirectoryCase):
    def send(self, node, sequence, producer=7):
        return self.kafka(node).produce("t", numbered(sequence, producer))

    def write_and_lose_the_first_segment(self, node, *options):
        self.cli(node, "topic", "create", "t", "segment_entries=2", *options)
        self.assertEqual(self.send(node, 0), (0, 0))
        put(node, "t", range(8))
        slowly(lambda: list(self.folder.glob("node_*/topics/*/producers.1")) and not list(self.folder.glob("node_*/topics/*/0.log")),
               "the first segment is deleted")

    def test_it_outlives_retention_a_crash_and_a_damaged_file(self):
        node = self.start()
        self.write_and_lose_the_first_segment(node, "retention_records=1")
        node.process.kill()
        node.process.wait()
        next(self.folder.glob("node_1/topics/*/producers.0")).write_text("damaged")
        self.again(node)
        self.assertEqual([self.send(node, sequence) for sequence in (0, 2, 1)], [(0, 0), (OUT_OF_ORDER, -1), (0, 9)])
        self.assertIn("producers.0 is not used", self.log(node))

    def test_it_outlives_eviction_and_a_restore(self):
        node = self.start("--bucket", self.bucket, *OFTEN)
        self.write_and_lose_the_first_segment(node, "local.retention.ms=0")
        self.await_checkpoint(node)
        self.lose(node)
        self.again(node, "--restore-from", self.bucket)
        self.assertEqual(self.send(node, 0), (0, 0))
        self.assertEqual(self.send(node, 5), (NOT_ENOUGH_REPLICAS, -1), "the client may still have an earlier batch")
        self.assertEqual(self.send(node, 5), (0, 9), "the batches in between may have come after the checkpoint")
        self.assertEqual(self.send(node, 7), (OUT_OF_ORDER, -1))

    def test_it_outlives_restores_of_a_partition_without_records(self):
        node = self.start("--bucket", self.bucket, *OFTEN)
        for topic, records in (("sealed", 1), ("open", 10)):
            self.cli(node, "topic", "create", topic, f"segment_entries={records}")
            self.assertEqual(self.kafka(node).produce(topic, numbered(0)), (0, 0))
            self.cli(node, "topic", "trim", topic, "latest")
        for round_ in ("first", "second"):
            at = self.await_checkpoint(node)
            for topic in ("sealed", "open"):
                self.cli(node, "topic", "restore", topic, "--at", at, "--as", topic + round_)
                self.assertEqual(self.kafka(node).produce(topic + round_, numbered(0)), (0, 0))
            self.lose(node)
            self.assertIn("can be restored", self.cli(node, "bucket", "check", self.bucket))
            self.again(node, "--restore-from", self.bucket, "--restore-again", *OFTEN)
            self.assertEqual([self.kafka(node).produce(topic, numbered(0)) for topic in ("sealed", "open")], [(0, 0)] * 2)

    def test_a_quiet_partition_adds_it_to_an_upload_of_an_earlier_level(self):
        node = self.start("--bucket", self.bucket, *OFTEN, "--max-metadata-level", "10")
        batches = {"sealed": numbered(0), "small": numbered(0), "large": batch([bytes(600_000)], 7)}
        for topic, records in batches.items():
            self.cli(node, "topic", "create", topic, f"segment_entries={1 if topic == 'sealed' else 10}")
            self.assertEqual(self.kafka(node).produce(topic, records), (0, 0))
        self.assertEqual(self.kafka(node).produce("large", batch([bytes(600_000)])), (0, 1))
        self.await_checkpoint(node)
        self.again(node, "--bucket", self.bucket, *OFTEN)
        slowly(lambda: len({index.parent for index in self.bucket.glob("*/data/[0-9]*/*/*.0") if b"WALRUSP1" in index.read_bytes()}) == 3,
               "three uploads have a snapshot")
        self.await_checkpoint(node)
        self.lose(node)
        self.assertIn("can be restored", self.cli(node, "bucket", "check", self.bucket))
        self.again(node, "--restore-from", self.bucket)
        self.assertEqual([self.kafka(node).produce(topic, records) for topic, records in batches.items()], [(0, 0)] * 3)

    def test_no_batch_of_an_unknown_producer_overtakes(self):
        client = self.kafka(self.start())
        self.assertEqual(client.produce("t", numbered(3))[0], UNKNOWN_TOPIC)
        client.create("t")
        self.assertEqual(client.produce("t", numbered(3, producer=8)[:-1] + b"!")[0], CORRUPT_MESSAGE)
        for producer in (7, 8):
            self.assertEqual([client.produce("t", numbered(sequence, producer))[0] for sequence in (4, 3, 3, 4)],
                             [NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS, 0, 0])

    def test_no_second_batch_overtakes_a_first_one_that_went_to_another_node(self):
        for number, node in enumerate(self.start_cluster(3)):
            client = self.kafka(node)
            client.create(f"t{number}", replicas=3)
            self.assertEqual([client.produce(f"t{number}", numbered(sequence)) for sequence in (1, 0, 1)],
                             [(NOT_ENOUGH_REPLICAS, -1), (0, 0), (0, 1)])

    def test_a_batch_waits_for_stalled_followers_as_long_as_it_asks_to(self):
        nodes = self.start_cluster(3)
        client = self.kafka(nodes[0])
        client.create("t", replicas=3)
        self.assertEqual(client.produce("t", numbered(0)), (0, 0))
        leader = nodes.pop(client.leader("t") - 1)
        for follower in nodes:
            self.freeze(follower)
        patient = self.kafka(leader)
        patient.begin_produce("t", numbered(1))
        error, _ = self.kafka(leader).produce("t", numbered(0, producer=8), timeout_ms=1000)
        self.assertIn(error, (REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS))
        time.sleep(5)
        for follower in nodes:
            follower.process.send_signal(signal.SIGCONT)
        self.assertEqual(patient.end_produce()[0], 0)
