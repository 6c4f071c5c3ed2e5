"""Mirrored records keep their age, and a promoted topic keeps its retention."""

import json
import time

from confluent_kafka import Producer

from mirror_case import MirrorCase
from nodes import until

HOUR_MS = 3_600_000


class AgesTest(MirrorCase):
    def write_aged(self, topic, *ages_ms):
        producer = Producer(self.settings(self.source))
        for age_ms in ages_ms:
            producer.produce(topic, b"x", timestamp=int(time.time() * 1000) - age_ms)
            self.assertEqual(producer.flush(60), 0)

    def start_of(self, topic):
        return json.loads(self.cli(self.target, "topic", "describe", topic, "--json"))["start_offset"]

    def test_a_backlog_expires_when_it_would_at_its_source(self):
        self.start_both("--monitor-check-ms", "100")
        for topic in ("moved", "ancient"):
            self.cli(self.source, "topic", "create", topic, f"retention.ms={4 * HOUR_MS}")
        self.write_aged("moved", 5 * HOUR_MS, 5 * HOUR_MS, HOUR_MS // 2)
        self.write_aged("ancient", 1000 * HOUR_MS, HOUR_MS // 2)
        self.add()
        self.verify()
        self.assertIn("moved: up to 2 of 3 records are deleted", self.mirror("promote", "--all", "m", "--dry-run"))
        self.assertEqual(self.start_of("moved"), 0)
        self.mirror("promote", "--all", "m")
        until(lambda: self.start_of("moved") == 2, "the old records are deleted")
        self.assertEqual(self.start_of("ancient"), 0)

    def test_a_later_default_leaves_a_promoted_topic_alone(self):
        self.start_both()
        self.create("ledger")
        self.write(self.source, "ledger", 10)
        self.add()
        self.mirror("promote", "--all", "m")
        self.assertIn("none of the present", self.cli(self.target, "defaults", "retention.ms=0", "--dry-run"))
