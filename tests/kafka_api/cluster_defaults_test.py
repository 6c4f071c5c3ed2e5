"""The cluster-wide defaults of topic configs, as kafka-configs sets them with --entity-default."""

import json
import time

from kafka_versions import VersionsCase
from nodes import until

OF_TOPIC, OF_CLUSTER, BUILT_IN = 1, 3, 5
BROKER = 4
TOO_LARGE, INVALID_REQUEST = 10, 42


def now_ms():
    return int(time.time() * 1000)


class ClusterDefaults(VersionsCase):
    def test_a_message_size_applies_to_old_and_new_topics_until_it_is_deleted(self):
        node = self.start()
        client = self.client(node.kafka_port)
        topics = [client.create("own", max_message_bytes=1048588), client.create("old")]
        self.assertEqual(client.set_defaults(message_max_bytes=5000)["ErrorCode"], 0)
        topics.append(client.create("new"))
        self.assertEqual([client.produce(topic, now_ms(), size=6000)[0] for topic in topics], [0, TOO_LARGE, TOO_LARGE])
        self.assertEqual([client.configs(topic["Name"])["max.message.bytes"] for topic in topics],
                         [("1048588", OF_TOPIC), ("5000", OF_CLUSTER), ("5000", OF_CLUSTER)])
        self.assertEqual(client.configs("", BROKER), {"message.max.bytes": ("5000", OF_CLUSTER)})
        self.assertEqual(client.configs("1", BROKER)["message.max.bytes"], ("5000", OF_CLUSTER))
        self.assertEqual(client.set_defaults(message_max_bytes=None)["ErrorCode"], 0)
        self.assertEqual([client.produce(topic, now_ms(), size=6000)[0] for topic in topics], [0, 0, 0])
        self.assertEqual(client.configs("new")["max.message.bytes"], ("1048588", BUILT_IN))

    def test_retention_deletes_only_where_no_other_was_chosen(self):
        node = self.start("--max-segment-entries", "1", "--monitor-check-ms", "100")
        client = self.client(node.kafka_port)
        chosen = {"forever": ["retention_ms=0"], "week": ["retention.ms=604800000"], "keys": ["cleanup.policy=compact"], "plain": []}
        for name, words in chosen.items():
            self.cli(node, "topic", "create", name, *words)
            for _ in range(3):
                self.cli(node, "put", name, "x")
        self.assertEqual(client.set_defaults(log_retention_ms=1)["ErrorCode"], 0)

        def start_of(name):
            return json.loads(self.cli(node, "state", name))["start_offset"]
        until(lambda: start_of("plain") > 0, "retention deletes")
        self.assertEqual([start_of(name) for name in ("forever", "week", "keys")], [0, 0, 0])
        self.await_log(node, "alter cluster-wide defaults log.retention.ms=1")

    def test_a_refusal_names_the_cause_and_changes_nothing(self):
        client = self.client(self.start().kafka_port)
        for name, value, words in (("log.retention.hours", 1, "use log.retention.ms"), ("retention.ms", 1, "use log.retention.ms"),
                                   ("num.io.threads", 8, "num.io.threads cannot"), ("log.flush.interval.ms", 1, "--fsync"),
                                   ("log.retention.ms", "7 days", "not a number"), ("log.cleanup.policy", "compact", "each topic")):
            refused = client.set_defaults(message_max_bytes=5000, **{name: value})
            self.assertEqual(refused["ErrorCode"], INVALID_REQUEST)
            self.assertIn(words, refused["ErrorMessage"])
        self.assertEqual(client.configs("", BROKER), {})
        self.assertEqual(client.configs("1", BROKER)["inter.broker.protocol.version"][0], "4.4")
