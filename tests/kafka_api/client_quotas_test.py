"""Kafka's quotas: who shares one, what is throttled, and how they stand beside a user rate."""

import json
import select
import time

from connection import CLOSED
from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD

INVALID_REQUEST = 42
ROOT = {"user": "root"}


class ClientQuotas(VersionsCase):
    def begin(self, *flags):
        self.one = self.start_secured("--shards", "1", *flags)
        self.admin = self.logged_in("admin")
        self.topic = self.admin.create("logs")

    def logged_in(self, client_id):
        client = self.client(self.one.kafka_port)
        client.client_id = client_id.encode()
        self.assertEqual(client.log_in("root", ROOT_PASSWORD)["ErrorCode"], 0)
        return client

    def try_quota(self, entity, **rates):
        entry = {"Entity": [{"EntityType": kind, "EntityName": name} for kind, name in entity.items()],
                 "Ops": [{"Key": key, "Value": float(rate or 0), "Remove": rate is None} for key, rate in rates.items()]}
        return self.admin.ask("AlterClientQuotas", 1, {"Entries": [entry]})["Entries"][0]

    def set_quota(self, entity, **rates):
        answer = self.try_quota(entity, **rates)
        self.assertEqual(answer["ErrorCode"], 0, answer)

    def described(self, *components, strict=False):
        asked = [{"EntityType": kind, "MatchType": match, "Match": name} for kind, match, name in components]
        entries = self.admin.ask("DescribeClientQuotas", 1, {"Components": asked, "Strict": strict})["Entries"]
        return [{value["Key"]: value["Value"] for value in entry["Values"]} for entry in entries]

    def write(self, client, size):
        client.write(self.topic, int(time.time() * 1000), size=size)

    def send_fetch(self, client):
        client.send("Fetch", 18, {"Topics": [{"TopicId": self.topic["TopicId"], "Partitions": [{"PartitionMaxBytes": 1}]}]})

    def test_a_throttled_consumer_holds_up_nobody_else_and_goes_on_when_its_quota_is_raised(self):
        self.begin()
        self.write(self.admin, 400_000)
        self.set_quota({"client-id": None}, consumer_byte_rate=1_000)
        slow = self.logged_in("slow")
        self.assertAlmostEqual(slow.fetch(self.topic, 0)[1]["ThrottleTimeMs"], 390_000, delta=10_000)
        self.send_fetch(slow)
        self.assertEqual(self.logged_in("other").fetch(self.topic, 1)[1]["ThrottleTimeMs"], 0)
        self.write(self.logged_in("slow"), 400_000)
        self.assertEqual(select.select([slow.socket], [], [], 1.2)[0], [])
        self.await_log(self.one, "is throttled by consumer_byte_rate=1000 of client-id <default>")
        self.set_quota({"client-id": "slow"}, consumer_byte_rate=10**9)
        self.assertEqual(slow.receive()["ThrottleTimeMs"], 0)

    def test_the_producers_of_a_user_share_its_quota_over_connections_and_client_ids(self):
        self.begin()
        self.set_quota(ROOT, producer_byte_rate=50_000)
        began = time.monotonic()
        first = self.logged_in("first")
        self.write(first, 600_000)
        first.socket.close()
        self.assertEqual(self.admin.fetch(self.topic, 0)[1]["ThrottleTimeMs"], 0)
        self.write(self.logged_in("second"), 1)
        self.assertGreater(time.monotonic() - began, 2)

    def test_an_address_gets_its_rate_of_connections(self):
        self.begin()
        self.set_quota({"ip": "::ffff:127.0.0.1"}, connection_creation_rate=1)
        began = time.monotonic()
        served = [self.client(self.one.kafka_port).ask("ApiVersions", 0, {}) != CLOSED for _ in range(60)]
        self.assertEqual(served[:10], [True] * 10)
        self.assertLessEqual(sum(served), 10 + time.monotonic() - began)
        self.await_log(self.one, "exceeds connection_creation_rate=1 of ip 127.0.0.1")
        self.set_quota({"ip": "127.0.0.1"}, connection_creation_rate=None)
        self.logged_in("again")

    def test_filters_and_refusals(self):
        self.begin()
        self.set_quota({"user": "etl"}, producer_byte_rate=1, consumer_byte_rate=2)
        self.set_quota({"user": "etl", "client-id": None}, producer_byte_rate=3)
        self.assertEqual(self.described(("user", 0, "etl"), strict=True), [{"producer_byte_rate": 1, "consumer_byte_rate": 2}])
        self.assertEqual(self.described(("client-id", 1, None)), [{"producer_byte_rate": 3}])
        for entity, key, words in ((ROOT, "request_percentage", "request_percentage"), (ROOT, "connection_creation_rate", "for an ip"),
                                   ({"ip": "example.org"}, "consumer_byte_rate", "IP address"), ({"user": ""}, "x", "empty"),
                                   ({"user": "x" * 1025}, "consumer_byte_rate", "1024 bytes")):
            refused = self.try_quota(entity, producer_byte_rate=9, **{key: 50})
            self.assertEqual(refused["ErrorCode"], INVALID_REQUEST)
            self.assertIn(words, refused["ErrorMessage"])
        self.assertEqual(len(self.described()), 2)

    def user_rate(self):
        return json.loads(self.cli(self.one, "user", "list", "--json"))["users"][0]["bytes_per_second"]

    def test_a_user_rate_is_seen_changed_and_deleted_as_the_producer_rate(self):
        self.begin()
        self.cli(self.one, "user", "rate", "root", "7000000")
        self.assertEqual(self.described(), [{"producer_byte_rate": 7e6}])
        self.set_quota(ROOT, producer_byte_rate=8e6)
        self.assertIn("Delete it first", self.try_quota(ROOT, producer_byte_rate=1e6, consumer_byte_rate=9e6)["ErrorMessage"])
        self.assertEqual(self.user_rate(), 8e6)
        self.set_quota(ROOT, producer_byte_rate=None)
        self.set_quota(ROOT, producer_byte_rate=1e6, consumer_byte_rate=9e6)
        self.assertEqual(self.user_rate(), 0)

    def test_before_the_upgrade_is_complete_only_a_user_rate_can_be_set(self):
        self.begin("--max-metadata-level", "9")
        self.set_quota(ROOT, producer_byte_rate=8e6, consumer_byte_rate=None)
        self.assertIn("metadata level 10", self.try_quota(ROOT, producer_byte_rate=1e6, consumer_byte_rate=9e6)["ErrorMessage"])
        self.assertEqual(self.user_rate(), 8e6)
