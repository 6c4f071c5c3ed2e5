"""Topic configs and the settings for new topics do what they say."""

import json
import time

from batches import make_batch
from kafka_versions import VersionsCase
from nodes import Client as TextClient, until

TOO_LARGE, INVALID_TIMESTAMP, UNKNOWN_TOPIC_ID = 10, 32, 100


def now_ms():
    return int(time.time() * 1000)


class ConfigsTest(VersionsCase):
    def shown(self, client, topic):
        configs = client.ask("DescribeConfigs", 4, {"Resources": [{"ResourceType": 2, "ResourceName": topic}]})["Results"][0]["Configs"]
        return {config["Name"]: config["Value"] for config in configs}

    def test_each_config_has_documentation_and_its_default_as_a_synonym(self):
        client = self.client(self.start("--default-retention-ms", "7000").kafka_port)
        client.create("logs", retention_ms=5000)
        resources = [{"ResourceType": kind, "ResourceName": name} for kind, name in ((2, "logs"), (4, "1"), (32, "mail"))]
        asked = {"Resources": resources, "IncludeSynonyms": True, "IncludeDocumentation": True}
        results = client.ask("DescribeConfigs", 4, asked)["Results"]
        topic, broker, group = ({config["Name"]: config for config in result["Configs"]} for result in results)
        self.assertTrue(group)
        self.assertEqual([name for name, config in (topic | broker | group).items() if not config["Documentation"]], [])
        self.assertEqual([(each["Name"], each["Value"]) for each in topic["retention.ms"]["Synonyms"]],
                         [("retention.ms", "5000"), ("log.retention.ms", "7000")])
        self.assertEqual((broker["log.retention.ms"]["Value"], broker["log.cleaner.enable"]["Value"]), ("7000", "true"))

    def test_the_response_lists_the_records_that_break_a_config(self):
        client = self.client(self.start().kafka_port)
        topic = client.create("logs", message_timestamp_after_max_ms=60_000)

        def refusal(times):
            data = {"TopicId": topic["TopicId"],
                    "PartitionData": [{"Index": 0, "Records": make_batch({"times": times, "size": 1}, now_ms(), -1)}]}
            return client.ask("Produce", 13, {"Acks": -1, "TimeoutMs": 60000, "TopicData": [data]})["Responses"][0]["PartitionResponses"][0]
        refused = refusal([0, 7_200_000, 0, 7_200_000])
        self.assertEqual((refused["ErrorCode"], [each["BatchIndex"] for each in refused["RecordErrors"]]), (INVALID_TIMESTAMP, [1, 3]))
        self.assertIn("message.timestamp.after.max.ms", refused["RecordErrors"][0]["BatchIndexErrorMessage"])
        self.assertEqual(len(refusal([7_200_000] * 11_000)["RecordErrors"]), 10_000)
        self.assertEqual(client.fetch(topic, 0)[0]["HighWatermark"], 0)

    def test_segments_roll_by_size_and_by_age(self):
        node = self.start()
        client = self.client(node.kafka_port)
        large, old = client.create("large", segment_bytes=1 << 20), client.create("old", segment_ms=300)
        for _ in range(7):
            client.write(large, now_ms(), size=300_000, gzip=False)
        client.write(old, now_ms())

        def bases(topic):
            return [segment["base_offset"] for segment in json.loads(TextClient([node]).ask(f"STATE {topic}"))["segments"]]
        self.assertEqual(bases("large"), [0, 3, 6])
        until(lambda: bases("old") == [0, 1], "the segment is sealed")

    def test_the_greatest_timestamp_is_found_in_any_segment(self):
        client = self.client(self.start("--max-segment-entries", "2").kafka_port)
        topic, base = client.create("logs"), now_ms()

        def latest():
            asked = {"ReplicaId": -1, "Topics": [{"Name": "logs", "Partitions": [{"PartitionIndex": 0, "Timestamp": -3}]}]}
            found = client.ask("ListOffsets", 11, asked)["Topics"][0]["Partitions"][0]
            return found["Offset"], found["Timestamp"] - base
        for later in (1, 9, 2, 9, 3):
            client.write(topic, base + later)
        self.assertEqual(latest(), (1, 9))
        client.write(topic, base + 10)
        until(lambda: latest() == (5, 10), "the newest record is found")

    def test_new_topics_get_the_defaults_of_the_node(self):
        node = self.start("--default-partitions", "3", "--default-retention-ms", "604800000", "--default-retention-bytes", "-1",
                          "--kafka-max-message-bytes", "5000")
        client = self.client(node.kafka_port)
        created = client.create("created")
        client.ask("Metadata", 13, {"Topics": [{"Name": "used"}]})
        self.cli(node, "topic", "create", "registered")
        for topic in ("created", "used", "registered"):
            until(lambda: len(client.partitions(topic)) == 3, f"{topic} has three partitions")
            self.assertEqual(self.shown(client, topic)["retention.ms"], "604800000")
        self.assertEqual(self.shown(client, "created")["max.message.bytes"], "5000")
        self.assertEqual(client.produce(created, now_ms(), size=5000)[0], TOO_LARGE)
        self.assertEqual(self.shown(client, "registered")["max.message.bytes"], "33554432")
        client.create("kept", retention_ms=-1)
        self.assertEqual(self.shown(client, "kept")["retention.ms"], "-1")

    def test_a_fetch_that_waits_does_not_get_the_records_of_a_new_topic_of_that_name(self):
        node = self.start()
        reader, other = self.client(node.kafka_port), self.client(node.kafka_port)
        first = reader.create("logs")
        asked = {"TopicId": first["TopicId"], "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1 << 20}]}
        reader.send("Fetch", 18, {"MaxWaitMs": 30_000, "MinBytes": 1, "Topics": [asked]})
        other.ask("DeleteTopics", 6, {"Topics": [{"TopicId": first["TopicId"]}]})
        second = other.create("logs")
        other.write(second, now_ms())
        answer = reader.receive()["Responses"][0]["Partitions"][0]
        self.assertEqual((answer["ErrorCode"], answer["Records"]), (UNKNOWN_TOPIC_ID, b""))
        self.assertEqual(other.produce(first, now_ms())[0], UNKNOWN_TOPIC_ID)
