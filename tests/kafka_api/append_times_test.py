"""LogAppendTime, and producers that a partition has forgotten, on real nodes."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor

from batches import make_batch
from nodes import Client as TextClient, until
from queue_case import QueueCase

LOG_APPEND_TIME = 8  # in the attributes of a batch


def produce(client, topic, **batch):
    data = {"TopicId": topic["TopicId"], "PartitionData": [{"Index": 0, "Records": make_batch({"times": [0]} | batch, 1000, -1)}]}
    return client.ask("Produce", 13, {"Acks": -1, "TimeoutMs": 60000, "TopicData": [data]})["Responses"][0]["PartitionResponses"][0]


class AppendTimes(QueueCase):
    def stored(self, client, topic):
        batches = []
        while more := client.fetch(topic, batches[-1]["Content"][-1]["Offset"] + 1 if batches else 0)[0]["Records"]:
            batches += more
        return batches

    def test_they_follow_the_log_through_all_nodes_and_protocols_and_are_those_of_the_responses(self):
        nodes = self.start_cluster(3, "--max-segment-entries", "50")
        self.server = nodes[1]
        client = self.client(nodes[0].kafka_port)
        topic = client.create("logs", 3, message_timestamp_type="LogAppendTime", compression_type="gzip")

        def write(number):
            own = self.client(nodes[number % 3].kafka_port)
            until(lambda: own.metadata("logs")["Topics"][0]["ErrorCode"] == 0, "the node knows the topic")
            return [produce(own, topic, size=60 if number else 300_000) for _ in range(40)]
        began = int(time.time() * 1000)
        with ThreadPoolExecutor(6) as pool:
            responses = [each for some in pool.map(write, range(6)) for each in some]
        TextClient([nodes[2]]).ask("PUT logs text")
        self.put("logs")

        stored = self.stored(client, topic)
        times = [batch["MaxTimestamp"] for batch in stored]
        self.assertEqual((len(stored), times), (242, sorted(times)))
        self.assertGreaterEqual(times[0], began)
        self.assertTrue(all(batch["Attributes"] & LOG_APPEND_TIME for batch in stored))
        self.assertEqual({each["BaseOffset"]: each["LogAppendTimeMs"] for each in responses}, dict(enumerate(times[:240])))

    def test_a_duplicate_gets_the_stored_time_after_a_restart(self):
        node = self.start("--max-segment-entries", "2")
        client = self.client(node.kafka_port)
        topic = client.create("logs", message_timestamp_type="LogAppendTime")
        producer = client.ask("InitProducerId", 4, {"TransactionalId": None})["ProducerId"]
        first = [produce(client, topic, producer=producer, sequence=sequence, size=300_000) for sequence in range(4)]
        node.process.send_signal(signal.SIGTERM)
        node.process.wait()
        self.await_log(self.launch(node), "Kafka clients can connect")
        client = self.client(node.kafka_port)
        self.assertEqual([produce(client, topic, producer=producer, sequence=sequence, size=300_000) for sequence in range(4)], first)


class ForgottenProducers(QueueCase):
    def test_one_goes_on_at_once_where_it_has_stopped_and_nowhere_else(self):
        node = self.start("--producer-id-expiration-ms", "1000")
        client = self.client(node.kafka_port)
        topic = client.create("logs")
        idle, hasty = (client.ask("InitProducerId", 4, {"TransactionalId": None})["ProducerId"] for _ in range(2))
        for producer in idle, hasty:
            self.assertEqual(produce(client, topic, producer=producer, sequence=0)["ErrorCode"], 0)
        asked = {"Topics": [{"Name": "logs", "PartitionIndexes": [0]}]}
        until(lambda: not client.ask("DescribeProducers", 0, asked)["Topics"][0]["Partitions"][0]["ActiveProducers"], "both are forgotten")

        client = self.client(node.kafka_port)
        self.assertEqual(produce(client, topic, producer=idle, sequence=1)["ErrorCode"], 0)
        refused = produce(client, topic, producer=hasty, sequence=2)
        self.assertEqual((refused["ErrorCode"], refused["CurrentLeader"]["LeaderId"]), (6, 1))
        self.assertEqual([produce(client, topic, producer=hasty, sequence=sequence)["BaseOffset"] for sequence in (1, 2)], [3, 4])
