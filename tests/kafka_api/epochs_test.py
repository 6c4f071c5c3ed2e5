"""What a consumer is told when it validates its position: an intact log is never truncated, and a truncation is never missed."""

import os
import shutil
import signal
import subprocess
import time

from kafka_versions import VersionsCase
from node_case import WALRUSD
from nodes import until

FENCED_LEADER_EPOCH = 74


def now_ms():
    return int(time.time() * 1000)


def epoch_end(client, epoch):
    partition = {"Partition": 0, "CurrentLeaderEpoch": -1, "LeaderEpoch": epoch}
    asked = {"ReplicaId": -1, "Topics": [{"Topic": "logs", "Partitions": [partition]}]}

    def answer():
        told = client.ask("OffsetForLeaderEpoch", 4, asked)["Topics"][0]["Partitions"][0]
        return told["ErrorCode"] == 0 and told
    return until(answer, "the end of an epoch")["EndOffset"]


def epochs(client, topic, count):
    """The leader epochs of the first records."""
    def read():
        batches = client.fetch(topic, 0)[0]["Records"]
        return len(batches) >= count and batches
    return [batch["LeaderEpoch"] for batch in until(read, "the records")[:count]]


def current_epoch(client):
    return client.partitions("logs")[0]["LeaderEpoch"]


def kill(*nodes):
    for node in nodes:
        node.process.kill()
        node.process.wait()


class EpochsTest(VersionsCase):
    def write(self, client, topic, count):
        for _ in range(count):
            client.write(topic, now_ms())

    def restart(self, node, *flags):
        self.launch(node, *flags)
        self.await_log(node, "Kafka clients can connect")
        return self.client(node.kafka_port)

    def test_an_answer_holds_for_records_that_are_fetched_later(self):
        """librdkafka compares an answer with the position that it has when the answer arrives."""
        nodes = self.start_cluster(3, "--max-segment-entries", "2")
        client = self.client(nodes[0].kafka_port)
        topic = client.create("logs")
        self.write(client, topic, 5)
        answers = [epoch_end(client, epoch) for epoch in set(epochs(client, topic, 5))]
        self.assertEqual(len(answers), 3)
        leader = nodes[client.partitions("logs")[0]["LeaderId"] - 1]
        kill(leader)
        client = self.client(next(node for node in nodes if node is not leader).kafka_port)
        self.write(client, topic, 5)
        answers += [epoch_end(client, epoch) for epoch in epochs(client, topic, 10)]
        fetched = client.fetch(topic, 0, epoch=0)[0]
        self.assertEqual(fetched["ErrorCode"], 0)
        self.assertGreaterEqual(min(answers), fetched["HighWatermark"])

    def test_a_power_cut_that_takes_unsynced_records_of_a_lone_node_is_told(self):
        node = self.start("--fsync", "never")
        client = self.client(node.kafka_port)
        topic = client.create("logs")
        self.write(client, topic, 3)
        self.freeze(node)
        shutil.copytree(self.folder / "node_1", self.folder / "on_disk")
        node.process.send_signal(signal.SIGCONT)
        self.write(client, topic, 3)
        read_in = epochs(client, topic, 6)[-1]
        kill(node)
        shutil.rmtree(self.folder / "node_1")
        os.rename(self.folder / "on_disk", self.folder / "node_1")
        client = self.restart(node, "--fsync", "never")
        left = until(lambda: (told := client.produce(topic, now_ms()))[0] == 0 and told, "a write")[1]
        self.assertLessEqual(left, 3)
        self.write(client, topic, 7)
        self.assertEqual(client.fetch(topic, 6, epoch=read_in)[0]["ErrorCode"], FENCED_LEADER_EPOCH)
        self.assertEqual(epoch_end(client, read_in), left)
        self.assertEqual(set(epochs(client, topic, 8)), {current_epoch(client)})

    def test_a_fetch_that_waits_through_a_possible_truncation_is_fenced(self):
        nodes = self.start_cluster(3, "--fsync", "never", "--shards", "1")
        topic = self.client(nodes[0].kafka_port).create("logs")
        leader = nodes[self.client(nodes[0].kafka_port).partitions("logs")[0]["LeaderId"] - 1]
        other = next(node for node in nodes if node is not leader)
        waiting, client = self.client(other.kafka_port), self.client(other.kafka_port)
        self.write(client, topic, 1)
        asked = {"Partition": 0, "FetchOffset": 1, "CurrentLeaderEpoch": current_epoch(client), "PartitionMaxBytes": 1 << 20}
        waiting.send("Fetch", 15, {"MaxWaitMs": 30_000, "MinBytes": 1, "Topics": [{"TopicId": topic["TopicId"], "Partitions": [asked]}]})
        # The one shard asks the leader in order. So when a later Fetch has had its answer, the first one is waiting.
        self.assertEqual(client.fetch(topic, 1, MaxWaitMs=200)[0]["ErrorCode"], 0)
        kill(leader)
        self.write(client, topic, 1)
        fetched = waiting.receive()["Responses"][0]["Partitions"][0]
        self.assertEqual((fetched["ErrorCode"], fetched["Records"]), (FENCED_LEADER_EPOCH, b""))

    def test_a_topic_that_is_created_again_ends_the_epochs_of_the_deleted_one(self):
        client = self.client(self.start("--max-segment-entries", "2").kafka_port)
        topic = client.create("logs")
        self.write(client, topic, 5)
        read_in = epochs(client, topic, 5)[-1]
        client.ask("DeleteTopics", 5, {"TopicNames": ["logs"], "TimeoutMs": 60000})
        topic = client.create("logs")
        self.assertGreater(current_epoch(client), read_in, "librdkafka ignores a leader with a lower epoch")
        self.write(client, topic, 7)
        self.assertEqual(client.fetch(topic, 5, epoch=read_in)[0]["ErrorCode"], FENCED_LEADER_EPOCH)
        self.assertEqual(epoch_end(client, read_in), 0)

    def test_a_clean_restart_is_no_truncation(self):
        node = self.start("--fsync", "never")
        client = self.client(node.kafka_port)
        topic = client.create("logs")
        self.write(client, topic, 3)
        node.process.terminate()
        node.process.wait()
        client = self.restart(node, "--fsync", "never")
        self.write(client, topic, 3)
        self.assertGreaterEqual(epoch_end(client, 0), 6)

    def test_a_new_cluster_from_a_node_that_was_behind_is_told(self):
        flags = "--max-segment-entries", "2"
        nodes = self.start_cluster(3, *flags)
        client = self.client(nodes[1].kafka_port)
        topic = client.create("logs")
        self.write(client, topic, 3)
        kill(nodes[0])
        self.write(client, topic, 6)
        read_in = epochs(client, topic, 9)[-1]
        kill(*nodes[1:])
        subprocess.run([WALRUSD, "--node-id", "1", "--data-dir", self.folder, "--force-new-cluster"], check=True, capture_output=True)
        client = self.restart(nodes[0], *flags)
        left = until(lambda: (told := client.produce(topic, now_ms()))[0] == 0 and told, "a write")[1]
        self.assertGreater(current_epoch(client), read_in, "clients ignore a leader with a lower epoch")
        self.assertEqual(client.fetch(topic, 9, epoch=read_in)[0]["ErrorCode"], FENCED_LEADER_EPOCH)
        self.assertEqual(epoch_end(client, read_in), left)
