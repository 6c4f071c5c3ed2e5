"""The quota of a user slows down records, says so, and costs no member its session."""

import select
import time

from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import until


class Quotas(VersionsCase):
    def logged_in(self):
        client = self.client(self.one.kafka_port)
        self.assertEqual(client.log_in("root", ROOT_PASSWORD)["ErrorCode"], 0)
        return client

    def overdraw(self, size, rate):
        """Fetches `size` bytes at once. The topic, and the throttle time of the response."""
        self.one = self.start_secured("--shards", "1")
        reader = self.logged_in()
        topic = reader.create("logs")
        reader.write(topic, int(time.time() * 1000), size=size)
        self.cli(self.one, "user", "rate", "root", str(rate))
        return topic, reader.fetch(topic, 0)[1]["ThrottleTimeMs"]

    def test_heartbeats_pass_while_records_wait(self):
        topic, throttle_ms = self.overdraw(900_000, 1_000)
        self.assertGreater(throttle_ms, 900_000)
        member, reader = self.logged_in(), self.logged_in()
        reader.send("Fetch", 18, {"Topics": [{"TopicId": topic["TopicId"], "Partitions": [{"PartitionMaxBytes": 1}]}]})
        request = {"GroupId": "g", "MemberId": "a", "RebalanceTimeoutMs": 60000, "SubscribedTopicNames": ["logs"], "TopicPartitions": []}
        for _ in range(3):
            until(lambda: member.ask("ConsumerGroupHeartbeat", 1, request)["ErrorCode"] == 0, "a heartbeat")
        self.assertEqual(select.select([reader.socket], [], [], 0)[0], [], "a new connection does not evade the quota")

    def test_a_new_connection_gets_its_records_after_the_pause(self):
        began = time.monotonic()
        topic, throttle_ms = self.overdraw(200_000, 100_000)
        self.assertEqual(len(self.logged_in().fetch(topic, 0)[0]["Records"]), 1)
        self.assertGreaterEqual(throttle_ms, 2_000)
        self.assertGreater(time.monotonic() - began, 2)
