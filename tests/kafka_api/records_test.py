"""Records are stored once, with the copies that were promised, and stay until somebody asks for their deletion."""

import signal
import time

from kafka.protocol.admin import AlterConfigsRequest, DeleteRecordsRequest
from kafka.protocol.consumer import FetchRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.producer import InitProducerIdRequest

from batches import make_batch
from kafka_port import EARLIEST, LATEST, batch
from node_case import NodeCase
from nodes import Client, until

OFFSET_OUT_OF_RANGE, NOT_ENOUGH_REPLICAS, POLICY_VIOLATION, OUT_OF_ORDER_SEQUENCE_NUMBER = 1, 19, 44, 45


class OneNode(NodeCase):
    def setUp(self):
        super().setUp()
        self.one = self.start("--kafka-placeholder-replicas")
        self.client = self.kafka(self.one)

    def delete_before(self, topic, offset):
        return self.client.call(DeleteRecordsRequest[0]([(topic, [(0, offset)])], 30000)).topics[0].partitions[0].error_code

    def test_only_minus_one_means_all_records(self):
        self.client.create("logs")
        self.client.produce("logs", batch([b"x"] * 10))
        for marker in -2, -1000, -1001, -(1 << 63):
            self.assertEqual(self.delete_before("logs", marker), OFFSET_OUT_OF_RANGE)
        self.assertEqual(self.client.offset("logs", EARLIEST), 0)
        self.assertEqual(self.delete_before("logs", -1), 0)
        self.assertEqual(self.client.offset("logs", EARLIEST), 10)

    def test_a_topic_that_is_only_compacted_loses_no_records_by_offset(self):
        self.client.create("state", configs=[("cleanup.policy", "compact")])
        self.client.produce("state", batch([b"x"] * 10))
        self.assertEqual(self.delete_before("state", 5), POLICY_VIOLATION)
        self.assertEqual(self.client.offset("state", EARLIEST), 0)

    def test_a_repetition_is_recognized_after_many_other_producers(self):
        def first_batch():
            return batch([b"x"], self.client.call(InitProducerIdRequest[0](None, 60000)).producer_id)
        self.client.create("logs")
        mine = first_batch()
        self.assertEqual(self.client.produce("logs", mine), (0, 0))
        for others in range(0, 1100, 100):
            for records in [first_batch() for _ in range(100)]:
                self.client.begin_produce("logs", records)
            self.assertEqual([self.client.end_produce() for _ in range(100)][-1], (0, others + 100))
        self.assertEqual(self.client.produce("logs", mine), (0, 0))

    def test_the_second_batch_of_a_producer_does_not_overtake_a_first_one_that_was_refused(self):
        def produce(producer, sequence, acks):
            records = make_batch({"times": [0], "sequence": sequence}, int(time.time() * 1000), producer)
            return self.client.produce("logs", records, acks=acks)
        self.client.create("logs", 1, 3, [("min.insync.replicas", "2")])  # so only acks=1 gets through
        new, forgotten = (self.client.call(InitProducerIdRequest[0](None, 60000)).producer_id for _ in range(2))
        self.assertEqual(produce(new, 0, acks=-1)[0], NOT_ENOUGH_REPLICAS)
        self.assertEqual(produce(new, 1, acks=1)[0], NOT_ENOUGH_REPLICAS)
        self.assertEqual([produce(forgotten, 7, acks=1) for _ in range(2)], [(NOT_ENOUGH_REPLICAS, -1), (0, 0)])
        self.assertEqual([produce(new, sequence, acks=1) for sequence in (0, 1)], [(0, 1), (0, 2)])
        # The same for a later batch. Only a gap that no retriable error explains is reported as one.
        self.assertEqual([produce(new, 2, acks=-1)[0], produce(new, 3, acks=1)[0]], [NOT_ENOUGH_REPLICAS] * 2)
        self.assertEqual(produce(new, 2, acks=1), (0, 3))
        self.assertEqual(produce(new, 4, acks=1)[0], OUT_OF_ORDER_SEQUENCE_NUMBER)

    def test_one_copy_is_not_called_two(self):
        self.assertEqual(self.client.create("logs", 2, 3), 0)
        self.assertEqual(self.client.produce("logs", batch([b"x"]), partition=1), (0, 0))
        altered = self.client.call(AlterConfigsRequest[0]([(2, "logs", [("min.insync.replicas", "2")])], False))
        self.assertEqual(altered.responses[0].error_code, 0)
        until(lambda: self.client.produce("logs", batch([b"x"]), partition=1)[0] == NOT_ENOUGH_REPLICAS, "all shards know the config")
        self.assertEqual(self.client.produce("logs", batch([b"x"]))[0], NOT_ENOUGH_REPLICAS)
        self.assertIn(b"min.insync.replicas=2", Client([self.one]).once("PUT logs x"))
        self.assertEqual(self.client.produce("logs", batch([b"x"]), acks=1), (0, 0))

    def test_no_topic_gets_the_name_of_a_partition(self):
        self.assertIn("partition", self.try_cli(self.one, "register", "jobs#1").stderr)
        self.cli(self.one, "topic", "create", "jobs", "partitions=3")
        self.assertEqual(self.client.produce("jobs", batch([b"x"]), partition=1), (0, 0))


class ThreeNodes(NodeCase):
    def setUp(self):
        super().setUp()
        self.nodes = self.start_cluster(3, "--election-timeout-ms", "3000", "--shards", "1", "--kafka-placeholder-replicas")
        self.client = self.kafka(self.nodes[0])

    def create(self, topic, *shape, records=1):
        self.assertEqual(self.client.create(topic, 1, *shape), 0)
        # A node that was slow while it started gets its replica later.
        until(lambda: len(self.client.call(MetadataRequest[1]([topic])).topics[0].partitions[0].isr_nodes) >= 3, "all nodes are in sync")
        self.assertEqual(self.client.produce(topic, batch([b"v" * 1000] * records)), (0, 0))
        leader = self.nodes[self.client.leader(topic) - 1]
        return leader, [node for node in self.nodes if node is not leader]

    def pause(self, nodes, seconds, meanwhile):
        for node in nodes:
            self.freeze(node)
        meanwhile()
        time.sleep(seconds)
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)

    def expect_stored_once(self, client):
        """A client sends again whatever is not acknowledged."""
        if client.end_produce()[0]:
            until(lambda: client.produce("logs", batch([b"once"]))[0] == 0, "it is acknowledged")
        self.assertEqual(self.client.offset("logs", LATEST), 2)

    def test_a_write_outlasts_a_pause_of_the_followers(self):
        leader, followers = self.create("logs", 3)
        client = self.kafka(leader)
        self.pause(followers, 2.5, lambda: client.begin_produce("logs", batch([b"once"])))
        self.expect_stored_once(client)

    def test_a_write_through_another_node_outlasts_a_pause_of_the_leader(self):
        leader, followers = self.create("logs", 3)
        client = self.kafka(followers[0])
        client.offset("logs", LATEST)
        self.pause([leader], 1.2, lambda: client.begin_produce("logs", batch([b"once"])))
        self.expect_stored_once(client)

    def test_a_write_is_given_up_after_its_timeout(self):
        leader, followers = self.create("logs", 3)
        client, answers = self.kafka(leader), []
        self.pause(followers, 0, lambda: answers.append(client.produce("logs", batch([b"x"]), timeout_ms=1500)))
        self.assertNotEqual(answers[0][0], 0)

    def test_every_node_tells_the_true_end_of_a_partition_of_which_it_gives_nothing(self):
        for topic in "ab":
            self.create(topic, 3, records=10)
        for node in self.nodes:
            fetch = FetchRequest[4](-1, 500, 1, 1, 0, [(topic, [(0, 0, 1 << 20)]) for topic in "ab"])
            ends = until(lambda: [end for _, [(_, error, end, *_)] in self.kafka(node).call(fetch).responses if not error], "an answer")
            self.assertEqual(set(ends), {10})

    def test_fewer_copies_than_promised_acknowledge_nothing(self):
        leader, followers = self.create("logs", 5, [("min.insync.replicas", "3")])
        followers[0].process.kill()
        followers[0].process.wait()
        client = self.kafka(leader)

        def refused():
            error, _ = client.produce("logs", batch([b"x"]), timeout_ms=1000)
            self.assertNotEqual(error, 0)
            return error == NOT_ENOUGH_REPLICAS
        until(refused, "the cluster knows that a node is down")
