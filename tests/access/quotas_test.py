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

    def test_a_large_request_is_answered_before_the_pause_that_it_causes(self):
        """A client that is not told of a pause times out, and begins again."""
        topic, _ = self.overdraw(1, 1_000)
        for writer in self.logged_in(), self.logged_in():  # the second finds a debt of a quarter of an hour
            self.assertEqual(writer.produce(topic, int(time.time() * 1000), size=900_000)[0], 0)

    def test_a_fetch_has_about_a_seconds_quota(self):
        topic, _ = self.overdraw(1, 0)
        client = self.logged_in()
        for _ in range(20):
            client.write(topic, int(time.time() * 1000), size=20_000)
        self.cli(self.one, "user", "rate", "root", "50000")
        self.assertIn(len(client.fetch(topic, 1)[0]["Records"]), (2, 3))
